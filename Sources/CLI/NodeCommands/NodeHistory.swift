import Logging
import StarlingBitTorrent
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingHistory
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage

/// The background task of a node that seeds or fetches history files, or keeps shards of them.
struct NodeHistory: Sendable {
    private let flags: HistorySharingFlags
    private let network: NetworkOptions
    private let chain: ChainStore
    private let length: UInt64?
    private let node: NodeID
    private let directory: HistoryDirectory
    private let exporter: HistoryExporter?
    private let health: HistoryHealth = HistoryHealth()

    /// Prepares the database, so call it before the node starts. Returns nil if no option asks for the task.
    init?(_ flags: HistorySharingFlags, _ network: NetworkOptions, _ setup: NodeSetup, _ chain: ChainStore) throws {
        guard flags.isEnabled else { return nil }
        (self.flags, self.network, self.chain, length) = (flags, network, chain, setup.chain.history)
        (node, directory) = (setup.node.node.key.publicKey.nodeID, HistoryDirectory(dataDirectory: setup.folder))
        exporter = flags.historySeed ? try flags.export.exporter(of: chain, network, directory) : nil
        if let exporter {
            try flags.checkLength(length, fileBlocks: exporter.layout.fileBlocks)
        } else {
            try HistoryImporter(chain, length: length, mode: .offline(nil)).reopenPrunedBlocks()
        }
    }

    func addMetrics(to configuration: inout NodeServiceConfiguration) {
        configuration.taskMetrics = { [health] in health.namedMetrics }
    }

    /// Starts the task. Cancel it, and wait for it, before the node stops.
    func start(
        _ torrents: TorrentNode, beside service: NodeService, _ disk: DiskWatch, logger: Logger
    ) throws -> Task<Void, Never>? {
        let context: HistoryContext = HistoryContext(
            directory: directory, network: TorrentNetwork(torrents), health: health,
            report: HistoryReporter(logger: logger).report)
        if let exporter {
            var seeder: HistorySeeder = try HistorySeeder(exporter, context)
            context.report(.info("name: \(seeder.name)"))
            context.report(
                .info(
                    "fetch: \(HistoryCommand.fetchCommand(seeder.name, network, port: torrents.dhtPort ?? torrents.port))"
                ))
            return Task(executorPreference: BlockingExecutor.shared) { await seeder.follow() }
        }
        guard let name = flags.historyFetch else { return nil }
        let importer: HistoryImporter = HistoryImporter(
            chain, length: length,
            mode: .online { try? await service.send(ChainCommand.historyStored, to: EthNode.name) })
        var fetcher: HistoryFetcher = try HistoryFetcher(name, into: importer, context)
        fetcher.isDiskLow = { disk.isLow }
        if let share = flags.historyShare { fetcher.hold(share, node: node) }
        return Task(executorPreference: BlockingExecutor.shared) { await fetcher.follow() }
    }
}
