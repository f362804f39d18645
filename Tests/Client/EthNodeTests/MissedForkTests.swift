import StarlingBlocks
import StarlingConsensusAPI
import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Testing

@testable import StarlingEthNode

@Suite("A node that has missed a fork")
struct MissedForkTests {
    private static let activation: UInt64 = Stage.start.unixSeconds - 5

    /// A DNS list of three nodes that have activated Shanghai.
    private func list(for node: EthNode) throws -> NodeList {
        var config = node.configuration.genesis.config
        config.shanghaiTime = Self.activation
        let forks = ForkSchedule(config: config, genesisHash: node.status.head.hash, genesisTime: 0)
        var entry = RLPWriter()
        entry.list { $0.write(forks.forkID(number: 1, time: Self.activation)) }
        let records = try (1...3).map { number -> NodeRecord in
            var draft = NodeRecordDraft()
            draft.setAddress(.v4(0x2200_0001 + UInt32(number) << 16))
            draft.set(NodeRecord.Key.tcp, integer: 30303)
            draft.set(NodeRecord.Key.udp, integer: 30303)
            draft.set("eth", rlp: entry.bytes)
            return try draft.signed(seq: 1, by: try Stage.key(number))
        }
        return try NodeList(of: records, domain: "example.org", sequence: 1, signedBy: try Stage.key(9))
    }

    @Test func learnsItFromADNSListAndNamesTheRemedy() throws {
        let list = try list(for: try Stage(Forge.genesis()).node.ethNode)
        var stage = try Stage(Forge.genesis()) { $0.node.peerSources.nodeLists = [list.url] }
        for _ in 0..<20 {
            while let lookup = stage.lookups.popLast() {
                stage.handle(.textsResolved(lookup, list.texts[lookup.name].map { [$0] } ?? []))
            }
            stage.run(for: .milliseconds(500))
        }
        func reasons(maxHeadAge: Duration) throws -> [String] {
            let node = stage.node.snapshot(now: stage.now)
            var health = HealthCheck(node, try #require(node.chain), now: node.unixTime)
            health.thresholds.maxHeadAge = maxHeadAge
            return health.reasons
        }
        let remedy = "--override.shanghai \(Self.activation) at every start"
        var facts = stage.node.ethNode.snapshot.stallFacts
        #expect(facts.forkWarning?.contains("rewind") == false)
        facts.headTimestamp = Self.activation
        #expect(facts.forkWarning?.contains("db rewind --before \(Self.activation)") == true)
        var watch = Standstill()
        #expect(watch.warnings(stage.node.ethNode.snapshot.stallFacts, now: stage.now).contains { $0.contains(remedy) })
        try stage.join(5, sharing: [Stage.eth68])
        #expect(try reasons(maxHeadAge: .zero).contains { $0.contains(remedy) })
        #expect(try reasons(maxHeadAge: .seconds(4_000_000_000)) == [], "claims alone don't fail the check")
    }

    /// The fork raises the target from 3 to 6 blobs, which changes the excess only after a block with more than 3.
    @Test(arguments: [UInt64(3), 4]) func acceptsALateBPOForkIfNoBlockChanges(blobs: UInt64) throws {
        var config = try Forge.genesis().config
        config.cancunTime = 0
        config.blobSchedule["cancun"] = BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)
        let chain = ChainStore(MemoryStore())
        try StoredForks.write(config, to: chain.store)
        var head = Header()
        head.baseFeePerGas = 1
        head.withdrawalsRoot = .emptyTrieRoot
        head.blobGasUsed = blobs * GasRules.gasPerBlob
        head.excessBlobGas = 0
        var batch = WriteBatch()
        for number in 1...UInt64(3) {
            batch.put(block: Block(header: head, body: BlockBody(withdrawals: [])), receipts: nil, totalDifficulty: 0)
            head.parentHash = head.hash
            head.excessBlobGas = BlobGas.nextExcess(parent: head, time: number, config: config)
            head.number = number
            head.timestamp = number
        }
        try chain.store.write(batch, durable: false)
        config.bpo1Time = 2
        config.blobSchedule["bpo1"] = BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)
        let stored = try #require(try StoredForks(chain.store))
        let compared = try stored.omittingHarmlessForks(of: config, head: head, chain)
        #expect(try (stored.conflict(with: compared, head: head, chain) == nil) == (blobs == 3))
    }

    @Test func aHeaderOfAForkWithoutRulesIsRefusedWithoutBlame() throws {
        var config = ChainConfig(chainID: 7)
        config.ubtTime = 20
        let parent = ChainHead(hash: Header().hash, header: Header(), totalDifficulty: 0)
        var header = Header()
        header.parentHash = parent.hash
        header.number = 1
        header.timestamp = 20
        let why = try #require(config.missingRules(at: 20))
        #expect(throws: ConsensusError.missingRules(why)) {
            try HeaderRules.checkPossible(header, parent: parent, config: config)
        }
    }

    @Test(arguments: [nil, 40, 0] as [UInt64?]) func aPassedForkWithoutRulesCanOnlyBePostponed(to time: UInt64?) throws
    {
        let chain = ChainStore(MemoryStore())
        var config = ChainConfig(chainID: 7)
        config.bogotaTime = 20
        try StoredForks.write(config, to: chain.store)
        config.bogotaTime = time
        var head = Header()
        head.timestamp = 30
        let stored = try #require(try StoredForks(chain.store))
        #expect(try (stored.conflict(with: config, head: head, chain) == nil) == (time != 0))
    }

    /// The blocks have the timestamps 10, 20 and 30.
    @Test(
        arguments: [
            (nil, 20, "db rewind --before 20'"), (20, 25, "db rewind --before 20'"), (nil, 10, "use another --datadir"),
            (20, nil, "block 2: pass --override.prague 20 at every start"),
        ] as [(UInt64?, UInt64?, String)])
    func aRefusedScheduleNamesItsRemedy(old: UInt64?, new: UInt64?, remedy: String) throws {
        let chain = ChainStore(MemoryStore())
        var batch = WriteBatch()
        var head = Header()
        for number in 0...UInt64(2) {
            head.number = number
            head.timestamp = 10 + 10 * number
            batch.put(header: head, hash: head.hash, totalDifficulty: 0)
            batch.put(canonical: head.hash, number: number, [])
        }
        batch.putHead(head.hash)
        try chain.store.write(batch, durable: false)
        #expect(try [10, 11, 20, 21, 31].map { try ChainTail(chain).lastBlock(before: $0) } == [nil, 0, 0, 1, 2])
        var config = ChainConfig(chainID: 7)
        config.pragueTime = old
        try StoredForks.write(config, to: chain.store)
        config.pragueTime = new
        let message = try #require(try StoredForks(chain.store)?.conflict(with: config, head: head, chain))
        #expect(message.contains(remedy) && message.contains("rewind") == remedy.contains("rewind"))
    }
}
