import DevP2P
import EthWire
public import NodeRecord
@_exported public import StarlingRuntime

extension ProbeClient {
    /// Dials a node, exchanges Hello and, if both support `eth`, Status, and disconnects.
    ///
    /// The probe sends the node's own Status back, so that the node accepts it.
    ///
    /// - Throws: if the node can't be reached, or the connection ends before its Hello.
    public func rlpx(_ enode: EnodeURL) async throws(ProbeError) -> PeerReport {
        let versions: [EthVersion] = EthVersion.allCases
        let result: ProbeResult<EthStatus> = try await rlpx(enode, capabilities: versions.map(\.descriptor)) {
            capability, id, payload in
            let version: EthVersion = versions[capability]
            guard let message = try? EthMessage(id: id, payload: payload[...], version: version),
                case .status(let status) = message
            else { return nil }
            return (status, OutboundMessage(message, version: version, capability: capability))
        }
        var steps: ArraySlice<Duration> = result.latencies[...]
        var latencies: PeerReport.Latencies = PeerReport.Latencies()
        latencies.connect = steps.popFirst() ?? .zero
        latencies.handshake = steps.popFirst() ?? .zero
        latencies.hello = steps.popFirst() ?? .zero
        latencies.status = steps.popFirst()
        return PeerReport(
            endpoint: result.endpoint, publicKey: result.publicKey, hello: result.hello, status: result.status,
            ended: result.ended, latencies: latencies)
    }
}
