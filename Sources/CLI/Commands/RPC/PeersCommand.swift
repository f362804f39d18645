import ArgumentParser
import Cluster
import Foundation
import NodeRPC
import PeerBook

struct PeersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "peers", abstract: "Show the peers of a running node, with their reputation.",
        discussion: """
            Columns: connection direction (dir), client ID (client), median response time (latency), penalty score \
            (0 is best), and recent contributions (usefulness).
            """,
        subcommands: [List.self, Refused.self, Bans.self, Sources.self, Table.self], defaultSubcommand: List.self)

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
