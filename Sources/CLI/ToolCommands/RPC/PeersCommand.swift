import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingJSONRPC
import StarlingMonitoring
import StarlingPeerBook

package struct PeersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "peers", abstract: "Show the peers of a running node, with their reputation.",
        discussion: """
            Columns: connection direction (dir), client ID (client), median response time (latency), penalty score \
            (0 is best), and recent contributions (usefulness). During a sync, a second table shows what each peer is \
            asked for, its rate of valid data, and why it is paused.
            """,
        subcommands: [
            List.self, Why.self, Refused.self, Bans.self, Ban.self, Unban.self, DiscoveryTable.self, Sources.self,
            Table.self,
        ], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the connected peers, and the last nodes that the admission policy refused.")

        @OptionGroup var target: RPCTarget

        func run() async throws {
            try await target.show("admin_peers") { try PeerTable.peers($0, now: $1) }
            // Other clients and earlier releases lack the method.
            let reply: RPCClient.Reply? = try await target.withClient { try? await $0.call(Refused.method) }
            guard !target.json, let reply, reply.json.array?.isEmpty == false else { return }
            let now: Double = Date().timeIntervalSince1970 * 1000
            print("\n" + (try PeerTable.refusals(Array(reply.data), now: now, limit: 10)), terminator: "")
        }
    }

    struct Refused: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the nodes that the admission policy refused, with the reasons.")
        static let method: String = "starling_peerRefusals"

        @OptionGroup var target: RPCTarget

        func run() async throws { try await target.show(Self.method) { try PeerTable.refusals($0, now: $1) } }
    }

    struct Bans: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the banned nodes and addresses, with the offence and the remaining time.")

        @OptionGroup var target: RPCTarget

        func run() async throws { try await target.show("starling_peerBans") { try PeerTable.bans($0, now: $1) } }
    }

    struct Why: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(abstract: "Explain why a node is or isn't connected.")

        @Argument(help: "A node ID, its first 8 or more digits, an enode URL or an ENR.") var node: String
        @OptionGroup var target: RPCTarget

        func run() async throws {
            let status = try await target.call("starling_peerStatus", [node]).json
            if target.json { return printJSON(String(decoding: status.encoded, as: UTF8.self)) }
            print(PeerTable.status(status, now: Date().timeIntervalSince1970 * 1000), terminator: "")
        }
    }

    struct Ban: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(
            abstract: "Ban and disconnect a node or a subnet.",
            discussion:
                "The ban survives restarts. Static and trusted nodes are exempt. The node's --http.api must include admin."
        )
        static var subjectHelp: ArgumentHelp {
            "A node ID, its first 8 or more digits, an enode URL, an ENR, an IP address or a CIDR range."
        }

        @Argument(help: Self.subjectHelp) var subject: String
        @Option(
            name: .customLong("duration"),
            help: ArgumentHelp("Duration, such as 90m, up to 24h. Default: until 'peers unban'.", valueName: "time"),
            transform: DurationArgument.seconds)
        var seconds: Double?
        @OptionGroup var target: RPCTarget

        func run() async throws {
            let duration = seconds.map { ["0x" + String(UInt64(max(0, $0)), radix: 16)] } ?? []
            _ = try await target.call("admin_banPeer", [subject] + duration)
            print(target.json ? "true" : "banned \(subject); static and trusted nodes are exempt")
        }
    }

    struct Unban: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(
            abstract: "Lift the manual and automatic bans of a node or a subnet, and clear its score.",
            discussion: "The node's --http.api must include admin.")

        @Argument(help: Ban.subjectHelp) var subject: String
        @OptionGroup var target: RPCTarget

        func run() async throws {
            _ = try await target.call("admin_unbanPeer", [subject])
            print(target.json ? "true" : "unbanned \(subject)")
        }
    }

    struct DiscoveryTable: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(
            commandName: "discovery",
            abstract: "List the nodes in the discovery table, including those of other chains.")

        @OptionGroup var target: RPCTarget

        func run() async throws {
            try await target.show("starling_discoveryTable") { try PeerTable.discovery($0, now: $1) }
        }
    }

    struct Sources: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Count known nodes by source: configuration, the peer database, discv4, discv5, DNS, peers.",
            discussion: """
                Columns: nodes that the source has supplied since startup, how many of them are dialable, and how \
                many are on this chain; then current dial candidates, connected peers, and peers that have \
                delivered blocks or transactions.
                """)

        @OptionGroup var target: RPCTarget

        func run() async throws {
            try await target.show("starling_peerSources") { try PeerTable.sources($0, now: $1) }
        }
    }

    struct Table: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the default reputation table, as a template for 'node --reputation-table'.")

        func run() { print(ReputationTable.standard, terminator: "") }
    }
}
