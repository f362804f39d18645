import ArgumentParser
import NodeRPC
import PeerBook

struct PeersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "peers", abstract: "Show the peers of a running node, with their offences and merits.",
        discussion: """
            Columns: direction of the connection (dir), client id (client), median response time (latency), score of \
            the offences (0 is best), and recent contributions (usefulness).
            """,
        subcommands: [List.self, Bans.self, Sources.self, Table.self], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the connected peers.")

        @OptionGroup var target: RPCTarget

        func run() async throws { try await target.show("admin_peers") { try PeerTable.peers($0, now: $1) } }
    }

    struct Bans: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the banned nodes and addresses, with the offence and the remaining time.")

        @OptionGroup var target: RPCTarget

        func run() async throws { try await target.show("starling_peerBans") { try PeerTable.bans($0, now: $1) } }
    }

    struct Sources: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Count the nodes from each source: the operator, an earlier run, discv4, discv5, DNS, peers.",
            discussion: """
                Columns: nodes that the source has offered since the start, those of them that can be dialed, and those on \
                the right chain; then the present candidates for a dial, the connected nodes, and those that have \
                delivered blocks or transactions as peers.
                """)

        @OptionGroup var target: RPCTarget

        func run() async throws {
            try await target.show("starling_peerSources") { try PeerTable.sources($0, now: $1) }
        }
    }

    struct Table: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the default table of offences and merits, as a template for 'node --reputation-table'.")

        func run() { print(ReputationTable.standard, terminator: "") }
    }
}
