import Foundation
import StarlingBlocks
import StarlingDHT
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import StarlingTestIO
import Synchronization
import Testing

@testable import StarlingHistory

/// A Clique chain in memory with a data directory, in a swarm.
final class HistoryNode: Sendable {
    static let genesis = Fixture.genesis(signers: [Fixture.address(7)])
    static let layout = {
        var layout = HistoryManifest.Layout()
        (layout.fileBlocks, layout.dataShards, layout.totalShards) = (8, 3, 12)
        return layout
    }()
    /// Blocks 1 to 30, each with one transfer.
    static let blocks = Result { try makeBlocks(30, value: 1) }
    private static let now = Instant(unixSeconds: 2_000_000_000)

    let chain = ChainStore(MemoryStore())
    private let directory = TemporaryDirectory()
    var path: String { directory.path("data") }
    let peer: LocalSwarm.Peer
    let rules: CliqueRules
    let health = HistoryHealth()
    private let events = Mutex<[HistoryEvent]>([])

    /// - Parameters:
    ///   - blocks: how many blocks it has imported.
    ///   - headers: how many it has as headers only.
    init(_ swarm: LocalSwarm, blocks: Int = 0, headers: Int = 0, genesis: Genesis = HistoryNode.genesis) throws {
        (peer, rules) = (swarm.join(), try #require(CliqueRules(chainConfig: genesis.config)))
        try GenesisState.commit(genesis, into: chain)
        if blocks > 0 { try grow(to: blocks) }
        guard headers > 0 else { return }
        #expect(
            importer().importHeaders(try Self.blocks.get().prefix(headers).map(\.header), now: Self.now).failure == nil)
    }

    static func makeBlocks(_ count: UInt64, value: UInt256) throws -> [Block] {
        let node = try HistoryNode(LocalSwarm())
        let builder = BlockBuilder(chain: node.chain, config: genesis.config, executor: EVMExecutor())
        var random = NodeRandom(seed: 1)
        return try (0..<count).map { nonce in
            let head = try #require(try node.chain.head())
            let plan = try node.rules.plan(
                after: head, chain: node.chain, signer: Fixture.address(7), vanity: [], proposals: [],
                now: Instant(unixSeconds: head.timestamp + 60), random: &random)
            let transfer = try RecoveredTransaction(recovering: Fixture.transfer(nonce, value: value))
            let block = try builder.build(
                on: head, transactions: [transfer], plan: try #require(plan), key: Fixture.key(7)
            ).block
            node.add([block])
            return block
        }
    }

    func importer(executes: Bool = true) -> ChainImporter {
        ChainImporter(chain: chain, config: Self.genesis.config, rules: rules, executor: executes ? EVMExecutor() : nil)
    }

    func add(_ blocks: [Block]) { #expect(importer().importBlocks(blocks, now: Self.now).failure == nil) }

    func grow(to count: Int) throws { add(Array(try Self.blocks.get().prefix(count))) }

    var context: HistoryContext {
        var context = HistoryContext(directory: HistoryDirectory(dataDirectory: path), network: peer, health: health) {
            [weak self] event in
            self?.events.withLock { $0.append(event) }
        }
        (context.timing.tick, context.timing.stall) = (.milliseconds(10), .milliseconds(100))
        (context.timing.poll, context.timing.maxNameInterval) = (.milliseconds(20), .milliseconds(20))
        context.timing.sharing = .zero
        return context
    }

    func seeder(depth: UInt64 = 0, layout: HistoryManifest.Layout = HistoryNode.layout) throws -> HistorySeeder {
        try HistorySeeder(HistoryExporter(chain, network: "test", layout: layout, depth: depth), context)
    }

    /// Like `starling history seed`.
    @discardableResult
    func seed(depth: UInt64 = 0, state: Bool = false) async throws -> (name: HistoryName, manifest: HistoryManifest) {
        var seeder = try seeder(depth: depth)
        return (seeder.name, try await seeder.update(includesRest: true, includesState: state))
    }

    /// Like `starling history fetch`.
    @discardableResult
    func fetch(_ name: HistoryName, length: UInt64? = nil, state: Bool = false) async throws -> HistoryManifest {
        let importer = HistoryImporter(chain, length: length, mode: .offline(importer(executes: !state)))
        var fetcher = try HistoryFetcher(name, into: importer, context)
        return try await fetcher.fetch(importsState: state)
    }

    /// Like a node with `--history-seed`.
    func keepSeeding() async throws {
        var seeder = try seeder()
        await seeder.follow()
    }

    /// Points the node's name to any manifest.
    func publish(_ manifest: HistoryManifest) async throws {
        let key = try context.directory.signingKey()
        var signed = try SignedManifest(
            manifest, key: key, after: peer.resolve(key.publicKey), isConfirmed: true, in: context.directory)
        try await signed.share(replacing: nil, context)
    }

    /// Like a node with `--history-share`.
    func keepHolding(_ name: HistoryName, key: Int, share: String = "1/3") async throws {
        var fetcher = try HistoryFetcher(name, into: HistoryImporter(chain, length: nil, mode: .online {}), context)
        fetcher.hold(try #require(HistoryShare(share)), node: Fixture.key(key).publicKey.nodeID)
        await fetcher.follow()
    }

    func hold(_ name: HistoryName, key: Int, share: String = "1/3", until text: String) async throws {
        try await run(until: text) { try await self.keepHolding(name, key: key, share: share) }
    }

    /// Runs a task until the node reports a text, and cancels it.
    func run(until text: String, _ body: @escaping @Sendable () async throws -> Void) async throws {
        events.withLock { $0 = [] }
        let task = Task(operation: body)
        defer { task.cancel() }
        try await wait(for: text)
        task.cancel()
        _ = await task.result
    }

    func wait(for text: String) async throws {
        for _ in 0..<6_000 where !hasReported(text) { try await Task.sleep(for: .milliseconds(10)) }
        try #require(hasReported(text), "\(events.withLock { $0.suffix(3) })")
    }

    func hasReported(_ text: String) -> Bool {
        events.withLock { $0 }.contains {
            switch $0 {
            case .info(let line), .warning(let line), .progress(_, _, let line): line.contains(text)
            }
        }
    }

    /// The blocks that have their body, their receipts and their transaction in the index.
    func completeBlocks() throws -> [UInt64] {
        try Self.blocks.get().filter {
            try chain.body($0.hash) == $0.body && chain.receipts($0.hash)?.count == 1
                && chain.transactionLocation($0.transactions[0].hash)?.number == $0.number
        }.map(\.number)
    }

    func names(in area: HistoryDirectory.Area) -> [String] { context.directory.names(in: area) }
}

func eventually(sourceLocation: SourceLocation = #_sourceLocation, _ condition: () -> Bool) async throws {
    for _ in 0..<6_000 {
        if condition() { return }
        try await Task.sleep(for: .milliseconds(10))
    }
    try #require(condition(), sourceLocation: sourceLocation)
}
