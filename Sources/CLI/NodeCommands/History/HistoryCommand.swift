import ArgumentParser
import StarlingBitTorrent
import StarlingCommandSupport
import StarlingExecution
import StarlingGenesis
import StarlingHistory
import StarlingRocksStore
import StarlingStorage

package struct HistoryCommand: AsyncParsableCommand {
    /// An open database with a running BitTorrent node.
    struct Session: Sendable {
        let chain: ChainStore
        let network: NetworkDefinition
        let context: HistoryContext
        let port: UInt16
    }

    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "history", abstract: "Share and fetch a chain's history over BitTorrent.",
        subcommands: [Seed.self, Fetch.self])

    /// Runs `body` until it returns, or until Ctrl-C cancels it.
    ///
    /// - Parameter isSeeding: if true, the database must exist, and the process serves the DHT.
    static func run(
        _ options: NetworkOptions, _ flags: StandaloneTorrentFlags, isSeeding: Bool,
        _ body: @escaping @Sendable (Session) async throws -> Void
    ) async throws {
        try await flags.withNode(isServer: isSeeding, interrupted: "interrupted; run the same command to resume") {
            node in
            let reporter: HistoryReporter = HistoryReporter()
            defer { reporter.end() }
            let network: NetworkDefinition = try NodeSetup.network(options)
            let folder: ChainFolder = ChainFolder(
                path: options.folder + "/chain", columns: DatabaseCommand.Target.columns
            ) {
                reporter.report(.info($0))
            }
            guard try !isSeeding || folder.isPresent() else {
                throw SetupError("there is no chain in \(options.folder): pass a node's data directory with --datadir")
            }
            guard let store = try folder.open(isStopped: { Task.isCancelled }) else { throw CancellationError() }
            defer { store.close() }
            _ = try GenesisState.commit(network.genesis, into: ChainStore(store), networkID: network.networkID)
            try ChainHistory(ChainStore(store)).repairPrunedRange()
            let context: HistoryContext = HistoryContext(
                directory: HistoryDirectory(dataDirectory: options.folder), network: TorrentNetwork(node),
                report: reporter.report)
            try await withTaskExecutorPreference(BlockingExecutor.shared) {
                try await body(
                    Session(
                        chain: ChainStore(store), network: network, context: context, port: node.dhtPort ?? node.port))
            }
        }
    }

    /// The command that fetches a name from this machine.
    static func fetchCommand(_ name: HistoryName, _ options: NetworkOptions, port: UInt16) -> String {
        let chain: String = options.genesis.map { "--genesis \($0)" } ?? "--network \(options.network)"
        return "\(Program.name) history fetch \(name) \(chain) --dht.bootstrap HOST:\(port)"
    }
}
