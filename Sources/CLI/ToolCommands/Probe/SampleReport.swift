import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingDevP2P
import StarlingEthWire
import StarlingExecution
import StarlingGenesis
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime
import StarlingSync

extension PeerSample: ProbeSession {}

/// The output of `rlpx ping --sample`.
struct SampleReport: Encodable {
    private struct SampledBlock: Encodable {
        let number: UInt64
        let hash: String
        let timestamp: UInt64

        init(_ header: Header) {
            number = header.number
            hash = header.hash.description
            timestamp = header.timestamp
        }
    }

    /// The time for all steps together.
    private static let timeout: Duration = .seconds(30)

    private var client: String?
    private var forkId: String?
    private var steps: [SampleFinding] = []
    /// From the peer's head downwards.
    private var headers: [SampledBlock] = []
    private var pivot: SampledBlock?

    /// Samples a peer, and prints the report.
    ///
    /// - Throws: `ExitCode.failure` unless every step passed.
    static func print(of enode: EnodeURL, network name: String) async throws {
        let sample: PeerSample
        do {
            let network = try NetworkDefinition.named(name)
            sample = try PeerSample(
                genesis: GenesisState.block(of: network.genesis).header, config: network.genesis.config,
                networkID: network.networkID, unixTime: UInt64(max(0, Date().timeIntervalSince1970)))
        } catch {
            throw CleanExit.failure("rlpx ping --sample: \(error)")
        }
        var report = SampleReport()
        do throws(ProbeError) {
            let client = ProbeTarget.client(timeout: timeout)
            report.add(try await client.rlpx(enode, capabilities: PeerSample.capabilities, session: sample))
        } catch .closed(_, let cause) {
            report.steps = [connected, unfinished(.handshake, cause)]
        } catch {
            report.steps = [SampleFinding(.connection, .unanswered, "\(error)")]
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        printJSON(String(decoding: try encoder.encode(report), as: UTF8.self))
        guard report.steps.allSatisfy({ $0.outcome == .passed }) else { throw ExitCode.failure }
    }

    private mutating func add(_ result: ProbeResult<PeerSample>) {
        let sample = result.session
        client = result.hello.clientID
        forkId = sample.status?.forkID.description
        headers = sample.headers.map { SampledBlock($0) }
        pivot = sample.pivot.map { SampledBlock($0) }
        steps = [Self.connected] + sample.findings
        if result.hello.shared.isEmpty {
            steps.append(.noEth)
        } else if let step = sample.pending {
            steps.append(Self.unfinished(step, result.ended))
        }
    }

    private static var connected: SampleFinding { SampleFinding(.connection, .passed, "TCP") }

    private static func unfinished(_ step: SampleFinding.Step, _ cause: CloseCause?) -> SampleFinding {
        let detail = cause?.description ?? "no response within \(timeout.components.seconds) s"
        return SampleFinding(step, cause == .remote(.tooManyPeers) ? .full : .unanswered, detail)
    }
}
