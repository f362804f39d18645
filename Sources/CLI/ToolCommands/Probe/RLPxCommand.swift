import ArgumentParser
import StarlingCommandSupport
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingEthWire
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime

package struct RLPxCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rlpx", abstract: "Probe a node over TCP (RLPx).", subcommands: [Ping.self])

    struct Ping: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show a node's Hello and the Status of its chain.",
            discussion: """
                With --sample, the exit code is 0 only if every step passed. The head is the peer's claim: only a \
                consensus client can tell whether it is on the canonical chain.
                """)

        @OptionGroup var target: ProbeTarget

        @Option(
            help: ArgumentHelp(
                """
                Join as a new node of this network (a name or a genesis file), fetch and verify recent headers, bodies, \
                receipts and one snap range, and print the result of each step as JSON.
                """, valueName: "network"), completion: .file())
        var sample: String?

        func run() async throws {
            if let sample { return try await SampleReport.print(of: target.enode, network: sample) }
            let report: PeerReport
            do {
                report = try await target.client.rlpx(target.enode)
            } catch .closed(let endpoint, .remote(let reason)) {
                // The node is there, and has sent a Disconnect.
                print("node          \(endpoint)")
                print("disconnect    \(reason.map { "\($0)" } ?? "unknown reason"), instead of Hello")
                return
            } catch {
                throw CleanExit.failure("rlpx ping: \(error)")
            }
            print("client        \(report.hello.clientID)")
            print("capabilities  \(report.hello.capabilities.map(\.description).joined(separator: " "))")
            print("p2p version   \(report.hello.p2pVersion)")
            print("node id       \(report.publicKey.nodeID.hex)")
            if let status = report.status {
                show(status)
            } else if report.ended == nil {
                print("status        none within \(target.client.timeout.components.seconds) s")
            }
            if let ended = report.ended { print("ended         \(ended)") }
            let latencies = report.latencies
            print("handshake     \(milliseconds(latencies.handshake)), hello \(milliseconds(latencies.hello))")
        }

        private func show(_ status: EthStatus) {
            print("eth version   \(status.version)")
            print("network id    \(status.networkID)")
            print("genesis       \(status.genesisHash)")
            print("fork id       \(status.forkID)")
            switch status.head {
            case .totalDifficulty(let total, let hash): print("head          \(hash), total difficulty \(total)")
            case .range(let range):
                print("head          \(range.latestHash), blocks \(range.earliest) to \(range.latest)")
            }
        }
    }
}

struct ProbeTarget: ParsableArguments {
    @Argument(help: "enode URL or ENR (enr:…) of the node.", transform: { try ProbeTarget.parse($0) })
    var enode: EnodeURL

    var client: ProbeClient { Self.client() }

    static func client(timeout: Duration = .seconds(10)) -> ProbeClient {
        var random = SystemRandomNumberGenerator()
        return ProbeClient(
            identity: .generate(using: &random), clientID: Version.clientID(identity: "probe"), timeout: timeout)
    }

    static func parse(_ text: String) throws -> EnodeURL {
        do {
            guard text.hasPrefix("enr:") else { return try EnodeURL(text) }
        } catch {
            throw ValidationError(
                "'\(text)' is not an enode URL: \(error); use enode://<128 hex digits>@127.0.0.1:30303")
        }
        do {
            if let contact = NodeContact(try NodeRecord(text: text)) { return contact.enode }
        } catch {
            throw ValidationError("'\(text)' is not a node record: \(error)")
        }
        throw ValidationError("the record '\(text)' has no address")
    }
}

func milliseconds(_ duration: Duration) -> String {
    let tenths = duration / .microseconds(100)
    return "\((tenths).rounded() / 10) ms"
}
