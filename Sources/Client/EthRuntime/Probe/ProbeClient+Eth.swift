import StarlingDevP2P
import StarlingEthWire
public import StarlingNodeRecord
public import StarlingRuntime

extension ProbeClient {
    /// Dials a node, exchanges Hello and, if both support `eth`, Status, and disconnects.
    ///
    /// The probe sends the node's own Status back, so that the node accepts it.
    ///
    /// - Throws: if the node can't be reached, or the connection ends before its Hello.
    public func rlpx(_ enode: EnodeURL) async throws(ProbeError) -> PeerReport {
        let result = try await rlpx(enode, capabilities: EthVersion.allCases.map(\.descriptor), session: StatusEcho())
        var steps: ArraySlice<Duration> = result.latencies[...]
        var latencies: PeerReport.Latencies = PeerReport.Latencies()
        latencies.connect = steps.popFirst() ?? .zero
        latencies.handshake = steps.popFirst() ?? .zero
        latencies.hello = steps.popFirst() ?? .zero
        latencies.status = steps.popFirst()
        return PeerReport(
            endpoint: result.endpoint, publicKey: result.publicKey, hello: result.hello, status: result.session.status,
            ended: result.ended, latencies: latencies)
    }
}

/// Sends a peer's Status back to it, and ends.
private struct StatusEcho: ProbeSession {
    private(set) var status: EthStatus?
    private(set) var ending: DisconnectReason?

    func opened(with peer: Peer, shared: [Int]) {}

    mutating func received(capability: Int, id: UInt8, _ payload: [UInt8]) -> [OutboundMessage] {
        let version = EthVersion.allCases[capability]
        guard let message = try? EthMessage(id: id, payload: payload[...], version: version),
            case .status(let status) = message
        else {
            ending = .subprotocolError
            return []
        }
        self.status = status
        ending = .requested
        return [OutboundMessage(message, version: version, capability: capability)]
    }
}
