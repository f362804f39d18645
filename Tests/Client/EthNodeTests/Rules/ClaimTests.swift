import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync
import StarlingTestKernel
import Testing

@testable import StarlingEthNode

/// What peers only say decides nothing about a node's own data.
@Suite("Rules: claims of peers")
struct ClaimTests {
    /// A store with blocks that were executed.
    private static func store(_ blocks: ArraySlice<Block>, of genesis: Genesis) throws -> ChainStore {
        let chain = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: chain, networkID: genesis.config.chainID)
        let importer = ChainImporter(
            chain: chain, config: genesis.config, rules: try #require(CliqueRules(chainConfig: genesis.config)),
            executor: TransferExecutor())
        #expect(importer.importBlocks(Array(blocks), now: Stage.start).failure == nil)
        return chain
    }

    /// Adds headers that nobody has sealed to the chain that a peer serves.
    private static func boast(on forge: Forge, to last: UInt64) throws {
        var parent = try #require(forge.heads.last).header
        var batch = WriteBatch()
        for number in parent.number + 1...last {
            var header = parent
            (header.number, header.parentHash, header.timestamp) = (number, parent.hash, parent.timestamp + 1)
            header.transactionsRoot = Keccak256.hash([UInt8(truncatingIfNeeded: number)])
            batch.put(header: header, hash: header.hash, totalDifficulty: .zero)
            batch.putCanonical(Block(header: header, body: BlockBody()))
            parent = header
        }
        try forge.store.store.write(batch, durable: false)
    }

    /// A node with 20 blocks of 40, and a peer that has them all, made-up headers after them, and says that there are ten million.
    private func meet(_ forge: Forge, signer: PrivateKey? = nil) throws -> Stage {
        try Self.boast(on: forge, to: 300)
        let chain = try Self.store(forge.blocks[..<20], of: forge.genesis)
        var stage = try Stage(forge.genesis, store: chain.store, signer: signer) { $0.chain.sync = .snap }
        stage.servers = [1: (forge.store, 1_000)]
        var header = Header()
        (header.number, header.timestamp) = (10_000_000, Stage.start.unixSeconds)
        let claim = ChainHead(hash: header.hash, header: header, totalDifficulty: .max)
        try stage.join(1, sharing: [Stage.eth69, Stage.snap], head: claim)
        return stage
    }

    @Test("a height that a peer claims doesn't make a node give up its state")
    func claimedHeight() throws {
        let forge = try Forge(Forge.genesis(), blocks: 40)
        var stage = try meet(forge)
        stage.run(for: .seconds(60))
        #expect(stage.head == 40)
        let chain = stage.node.ethNode.chainStore
        #expect(try chain.stateHead()?.block.hash == forge.heads[39].hash && chain.stateProgress() == nil)
        #expect(!stage.jobs.contains("begin to fetch a state"))
        #expect(stage.node.ethNode.status.sync == nil)
    }

    @Test("nor a signer silent")
    func signerGoesOn() throws {
        let forge = try Forge(Forge.genesis(), blocks: 40)
        var stage = try meet(forge, signer: Forge.signer())
        stage.run(for: .seconds(60))
        #expect(stage.head > 60, "\(stage.head)")
    }

    /// A node with 5 blocks of 200, and a peer that has them all.
    private func farBehind(_ forge: Forge) throws -> Stage {
        let chain = try Self.store(forge.blocks[..<5], of: forge.genesis)
        var stage = try Stage(forge.genesis, store: chain.store) { $0.chain.sync = .snap }
        stage.servers = [1: (forge.store, 1_000)]
        try stage.join(1, sharing: [Stage.eth69, Stage.snap], head: forge.heads.last)
        stage.run(for: .seconds(1))
        #expect(stage.head == 200 && !stage.jobs.contains("begin to fetch a state"))
        return stage
    }

    @Test("many blocks with valid seals do, once a peer has shown that it has the state")
    func provedHeight() throws {
        let forge = try Forge(Forge.genesis(), blocks: 200)
        var stage = try farBehind(forge)
        let asked = stage.sent.compactMap { _, message -> SnapMessage? in
            guard message.capability == Stage.snap, let rlp = message.rlp else { return nil }
            return try? SnapMessage(id: message.id, payload: rlp[...], version: 1)
        }
        guard case .request(let id, let request)? = asked.first else {
            Issue.record("nobody was asked for a state")
            return
        }
        stage.say(try StateServer(forge.store).response(to: request, id: id, maxBytes: 10_000), by: 1)
        #expect(stage.jobs.contains("begin to fetch a state"))
        #expect(stage.node.ethNode.sync.downloads.pivot?.block.number == 192)
    }

    @Test("if no peer has it, the blocks are executed after all")
    func noState() throws {
        let forge = try Forge(Forge.genesis(), blocks: 200)
        var stage = try farBehind(forge)
        stage.run(for: .seconds(10))
        #expect(!stage.jobs.contains("begin to fetch a state"))
        #expect(try stage.node.ethNode.chainStore.stateHead()?.block.hash == forge.heads[199].hash)
    }

    @Test("a peer that has sent blocks, and is slow to send more, shows the operator how far the node is behind")
    func slowPeer() throws {
        let forge = try Forge(Forge.genesis(), blocks: 40)
        var stage = try Stage(forge.genesis)
        stage.servers = [1: (try Self.store(forge.blocks[..<10], of: forge.genesis), 1_000)]
        try stage.join(1, sharing: [Stage.eth69], head: forge.heads.last)
        stage.run(for: .seconds(20))
        let snapshot = stage.node.ethNode.snapshot
        #expect(stage.head == 10 && snapshot.status.sync == nil)
        #expect(snapshot.behind == DownloadProgress(current: 10, target: 40))
    }

    // MARK: Compact blocks

    /// A block with so many equal transfers, sealed by `signer`.
    private func large(_ forge: Forge, count: Int, by signer: PrivateKey? = nil) throws -> CompactBlock {
        let transfer = try Forge.transfer(0)
        let sealed = try Forge.changed(forge.blocks[0], by: signer) { $0.transactionsRoot = .emptyListHash }
        let body = BlockBody(transactions: Array(repeating: transfer, count: count))
        return CompactBlock(Block(header: sealed.header, body: body), totalDifficulty: 3, nonce: 1)
    }

    @Test("a large compact block is assembled only after its seal was checked", arguments: [false, true])
    func largeCompactBlock(isForged: Bool) throws {
        let forge = try Forge(Forge.genesis(), blocks: 1)
        var stage = try Stage(forge.genesis, holdsJobs: true)
        try stage.join(1, sharing: [Stage.eth69, Stage.blocks])
        stage.clear()
        let stranger = try PrivateKey([UInt8](repeating: 9, count: 32))
        stage.say(.compactBlock(try large(forge, count: 5_000, by: isForged ? stranger : nil)), by: 1)
        #expect(stage.sent.isEmpty && stage.jobs.contains("check a header"))
        try stage.complete("check a header")
        let ids = stage.sent.filter { $0.message.capability == Stage.blocks }.map(\.message.id)
        #expect(ids.contains(BlocksMessageID.getBlockTransactions.rawValue) == !isForged)
        #expect(stage.offences(of: 1) == (isForged ? [.invalidHeader] : []))
    }

    @Test("a usual one is assembled at once")
    func smallCompactBlock() throws {
        let forge = try Forge(Forge.genesis(), blocks: 1)
        var stage = try Stage(forge.genesis, holdsJobs: true)
        try stage.join(1, sharing: [Stage.eth69, Stage.blocks])
        stage.say(.compactBlock(try large(forge, count: 100)), by: 1)
        #expect(!stage.jobs.contains("check a header"))
        #expect(stage.sent.contains { $0.message.id == BlocksMessageID.getBlockTransactions.rawValue })
    }

    @Test("after a restart, the first block announced on blocks/1 is requested there")
    func announcementAfterRestart() throws {
        let forge = try Forge(Forge.genesis(), blocks: 40)
        let store = MemoryStore()
        var stage = try Stage(forge.genesis, store: store)
        try stage.join(1, sharing: [Stage.eth68])
        stage.push(forge, by: 1)
        stage = try Stage(forge.genesis, store: store)
        #expect(stage.head == 40)
        try stage.join(1, sharing: [Stage.eth69, Stage.blocks])
        stage.say(BlocksMessage.newBlockHashes([BlockID(number: 41, hash: .emptyListHash)]), by: 1)
        stage.run(for: .seconds(1))
        let ids = stage.sent.filter { $0.message.capability == Stage.blocks }.map(\.message.id)
        #expect(ids.contains(BlocksMessageID.want.rawValue))
    }
}
