import StarlingBlockImport
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Testing

@testable import StarlingEthNode
@testable import StarlingSync

/// The state of a node's chain is behind the head, as after a state has come from peers.
@Suite("Rules: a state that is behind")
struct StateRuleTests {
    /// A store with blocks that weren't executed.
    private func store(_ blocks: [Block], of genesis: Genesis) throws -> ChainStore {
        let chain = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: chain, networkID: genesis.config.chainID)
        let rules = try #require(CliqueRules(chainConfig: genesis.config))
        let importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: nil)
        #expect(importer.importBlocks(blocks, now: Stage.start).failure == nil)
        return chain
    }

    /// A signer on such a store, whose jobs are held.
    private func behind(_ forge: Forge, blocks count: Int) throws -> Stage {
        let chain = try store(Array(forge.blocks[..<count]), of: forge.genesis)
        return try Stage(forge.genesis, store: chain.store, signer: Forge.signer(), holdsJobs: true)
    }

    @Test("a signer executes what it has before it seals, and says that it is syncing")
    func signer() throws {
        let forge = try Forge(Forge.genesis(), blocks: 70)
        var stage = try behind(forge, blocks: 70)
        #expect(stage.head == 70 && stage.node.ethNode.status.sync?.current == 0)
        try stage.complete("move the state on")
        #expect(stage.node.ethNode.status.sync?.current == 64)
        stage.run(for: .seconds(5))
        #expect(!stage.jobs.contains("build a block"))
        try stage.completeAll()
        #expect(stage.node.ethNode.status.sync == nil)
        stage.run(for: .seconds(3))
        #expect(stage.jobs.contains("build a block") && stage.head > 70)
        #expect(try stage.node.ethNode.chainStore.stateHead()?.block.hash == stage.node.ethNode.status.head.hash)
    }

    @Test("blocks that come meanwhile are imported between the work on the state, as they are, and executed later")
    func importsBetween() throws {
        let forge = try Forge(Forge.genesis(), blocks: 71)
        var stage = try behind(forge, blocks: 70)
        try stage.join(1, sharing: [Stage.eth68])
        let head = forge.heads[70]
        stage.say(
            .newBlock(EncodedBlock(forge.blocks[70]), totalDifficulty: head.totalDifficulty), by: 1)
        try stage.complete("check a block")
        try stage.complete("move the state on")
        try stage.complete("import a block")
        #expect(stage.head == 71 && stage.node.ethNode.status.sync?.current == 64)
        #expect(try stage.node.ethNode.chainStore.receipts(head.hash) == nil)
        try stage.completeAll()
        #expect(stage.node.ethNode.status.sync == nil)
        #expect(try stage.node.ethNode.chainStore.receipts(head.hash) != nil)
    }

    @Test("an invalid block among them is refused, and the chain goes on without it")
    func invalid() throws {
        let forge = try Forge(Forge.genesis(), blocks: 5)
        let bad = try Forge.changed(forge.blocks[4]) { $0.stateRoot = .emptyListHash }
        let chain = try store(forge.blocks[..<4] + [bad], of: forge.genesis)
        var stage = try Stage(forge.genesis, store: chain.store, signer: Forge.signer())
        #expect(stage.head == 4)
        #expect(stage.events.contains { if case .blockRejected(5, bad.hash, _)? = $0.ofChain { true } else { false } })
        stage.run(for: .seconds(3))
        #expect(stage.head > 4)
    }

    @Test("peers are asked for the state of another block when the chain leaves the one that was chosen")
    func leftPivot() throws {
        let forge = try Forge(Forge.genesis(), blocks: 20)
        let rival = try Forge(forge.genesis, blocks: 22, vanity: "rival")
        var genesis = forge.genesis
        genesis.config.clique = nil
        var stage = try Stage(genesis, store: store(forge.blocks, of: forge.genesis).store) {
            ($0.chain.executor, $0.chain.sync, $0.chain.trust) = (nil, .snap, .nobody)
        }
        #expect(stage.node.ethNode.sync.downloads.pivot?.block.hash == forge.heads[11].hash)
        let blocks = rival.blocks.map { HandedBlock($0) }
        let command = ChainCommand.follow(rival.heads[21].hash, blocks, ReplyTo { _ in })
        stage.handle(.command(EthNode.builtIn[0], command))
        stage.run(for: .seconds(5))
        #expect(stage.head == 22)
        #expect(stage.node.ethNode.sync.downloads.pivot?.block.hash == rival.heads[13].hash)
    }

    /// A node with 70 blocks and the shortest state history, whose peer has a longer branch from genesis.
    private func outgrown(sync: SyncMode, historyStart: UInt64 = 0) throws -> (Stage, rival: Forge) {
        let forge = try Forge(Forge.genesis(), blocks: 70)
        let rival = try Forge(forge.genesis, blocks: 72, vanity: "rival")
        try forge.store.pruneStates(keeping: 1)
        if historyStart > 0 { _ = try forge.store.dropHistory(below: historyStart, limit: 70) }
        var stage = try Stage(forge.genesis, store: forge.store.store) { $0.chain.sync = sync }
        stage.servers[1] = (rival.store, 100)
        try stage.join(1, sharing: [Stage.eth68], head: rival.heads.last)
        stage.run(for: .seconds(4))
        return (stage, rival)
    }

    @Test func aReorgBelowTheStateHistoryBeginsADownloadThatSurvivesARestart() throws {
        let (stage, rival) = try outgrown(sync: .snap)
        let store = stage.node.ethNode.chainStore.store
        let restarted = try Stage(rival.genesis, store: store) { $0.chain.sync = .snap }
        for node in [stage.node.ethNode, restarted.node.ethNode] {
            #expect(node.status.head.hash == rival.heads[71].hash)
            #expect(node.sync.downloads.pivot?.block.hash == rival.heads[63].hash)
        }
    }

    @Test func withoutSnapSyncThatReorgIsExecutedFromGenesis() throws {
        let (stage, rival) = try outgrown(sync: .full)
        #expect(try stage.node.ethNode.chainStore.stateHead()?.block.hash == rival.heads[71].hash)
        #expect(stage.head == 72 && stage.node.ethNode.status.sync == nil)
    }

    @Test func withPrunedBlocksThatReorgIsRefusedWithItsRemedy() throws {
        let (stage, _) = try outgrown(sync: .full, historyStart: 5)
        #expect(try stage.node.ethNode.chainStore.stateHead()?.block.hash == stage.node.ethNode.status.head.hash)
        #expect(stage.head == 70 && stage.offences(of: 1).isEmpty)
        let reasons: [String] = stage.events.compactMap {
            if case .blockRejected(_, _, let why)? = $0.ofChain { why } else { nil }
        }
        #expect(reasons.first?.contains("--sync snap") == true)
    }

    @Test func trustedBlocksThatArriveWithTheirBodiesGetTheirReceipts() throws {
        let forge = try Forge(Forge.genesis(), blocks: 100, transfers: 1)
        var genesis = forge.genesis
        genesis.config.clique = nil
        var stage = try Stage(genesis, store: store([], of: forge.genesis).store) {
            $0.chain.executor = nil
            $0.chain.sync = .snap
            $0.chain.trust = .nobody
        }
        let blocks = forge.blocks.map { HandedBlock($0) }
        stage.handle(.command(EthNode.builtIn[0], ChainCommand.follow(forge.heads[99].hash, blocks, ReplyTo { _ in })))
        stage.run(for: .seconds(1))
        try #require(stage.head == 100)
        try stage.join(1, sharing: [Stage.eth69], head: forge.heads.last)
        #expect(stage.ids(to: 1).contains(.getReceipts))
    }

    @Test(
        "while a state is fetched, history is kept from the first block whose state was: its access lists may be needed"
    )
    func history() throws {
        let forge = try Forge(Forge.genesis(), blocks: 20)
        let chain = try store(forge.blocks, of: forge.genesis)
        var node = try Stage(forge.genesis, store: chain.store) { $0.chain.history = 5 }.node.ethNode
        node.sync.recordsChanged(node.chain, &node.node)
        #expect(node.node.hosts.eth.capability.chain.earliest == 16)
        var scheduler = DownloadScheduler()
        var downloader = StateDownloader()
        downloader.begin(now: Stage.start, &scheduler)
        for case .run(let task) in downloader.takeActions() {
            downloader.taskCompleted(task.run(on: ChainStore(MemoryStore())), now: Stage.start, &scheduler)
        }
        downloader.follow(
            StatePivot(block: BlockID(number: 10, hash: forge.heads[9].hash), root: .emptyTrieRoot), now: Stage.start,
            &scheduler)
        let peer = Peer(
            connection: ConnectionID(rawValue: 1), id: NodeID(), publicKey: PublicKey(), isInbound: false, clientID: "",
            endpoint: Endpoint(ip: .loopback, port: 1))
        scheduler.add(snap: peer)
        downloader.proceed(Stage.start, &scheduler)
        for case .send(.request(let id, _), _) in downloader.takeActions() {
            downloader.received(.accountRange, requestID: id, [0xc0, 0xc0], from: peer, now: Stage.start, &scheduler)
        }
        node.sync.downloads.state = downloader
        node.sync.recordsChanged(node.chain, &node.node)
        #expect(node.node.hosts.eth.capability.chain.earliest == 6)
    }

    @Test(arguments: [true, false])
    func anAbandonedDownloadLeavesTheOldStateIfItIsIntact(isBeside: Bool) throws {
        let forge = try Forge(Forge.genesis(), blocks: 10)
        var stage = try behind(forge, blocks: 10)
        try stage.completeAll()
        let chain = stage.node.ethNode.chainStore
        var batch = WriteBatch()
        if isBeside { IncomingState.begin(in: &batch) } else { batch.deleteState() }
        batch.put(stateProgress: StateProgress().rlp)
        try chain.store.write(batch, durable: false)
        let block = try StateRecovery.resetState(of: chain, to: forge.genesis)
        #expect(block?.number == (isBeside ? 10 : 0))
        #expect(try chain.stateHead()?.block == block)
        #expect(try chain.stateProgress() == nil)
        #expect(try IncomingState(of: chain) == nil)
        #expect(try chain.verifyState() != nil)
    }

    @Test("a state from peers is moved on as soon as it is there")
    func arrival() throws {
        let forge = try Forge(Forge.genesis(), blocks: 10)
        let chain = try store(forge.blocks, of: forge.genesis)
        let root = try #require(try chain.canonicalHead(0)).stateRoot
        // Only the record of the state is gone.
        var batch = WriteBatch()
        batch.delete(.metadata, Array("state".utf8))
        try chain.store.write(batch, durable: false)
        var queue = try ChainQueue(chain, head: forge.heads[9], finality: Finalities())
        #expect(queue.state.isBehind(queue.head))
        guard case .state? = queue.begin() else { throw StorageError.damaged(reason: "no work") }
        #expect(queue.state.ended(.lost(.absent)) == nil, "nobody is told")
        queue.state.chainChanged(.success(nil), head: queue.head, isNew: true, isReorganized: false)
        _ = queue.finish()
        #expect(queue.begin() == nil)
        batch = WriteBatch()
        let block = BlockID(number: 0, hash: try #require(try chain.canonicalHash(0)))
        batch.finishState(after: block, root: root)
        try chain.store.write(batch, durable: false)
        queue.state.replaced(block, isBusy: false)
        guard case .state? = queue.begin() else { throw StorageError.damaged(reason: "no work") }
    }
}
