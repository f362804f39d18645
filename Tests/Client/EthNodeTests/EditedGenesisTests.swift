import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Testing

@Suite("A genesis file that was edited after blocks were stored")
struct EditedGenesisTests {
    private let start: Instant = .init(unixSeconds: 1_760_000_000)
    private let key: PrivateKey = DevAccounts.signerKey(0)
    private let store: MemoryStore = .init()
    private let stranger: ConfigSection = .init(others: ["validators": "[\"\(DevAccounts.signer(1))\"]"])

    private func open(_ name: String, period: UInt64 = 2, _ edit: (inout ChainConfig) -> Void) throws -> NodeCore {
        var genesis = Genesis.devnet(signers: [key.publicKey.address], period: period, chainID: 7)
        genesis.timestamp = start.unixSeconds
        if name == "qbft" { QBFT.configure(&genesis, producers: [key.publicKey.address], period: period) }
        edit(&genesis.config)
        let engine: (any ConsensusDriver)? =
            if name == "qbft" { QBFT(genesis: genesis, key: key) } else { Clique(genesis.config, key: key) }
        var configuration = ChainNodeConfiguration(
            key: key, clientID: "test", genesis: genesis, networkID: 7, consensus: try #require(engine),
            executor: TransferExecutor(), advertisedIP: .loopback, udpPort: 0, tcpPort: 30303)
        configuration.node.discoveryEnabled = false
        return try NodeCore(configuration, store: store, random: NodeRandom(seed: 1), now: start)
    }

    private func refusal(_ name: String, period: UInt64 = 2, _ edit: (inout ChainConfig) -> Void = { _ in }) -> String {
        do { _ = try open(name, period: period, edit) } catch { return "\(error)" }
        return ""
    }

    private func produceFourBlocks(_ name: String) throws {
        var wire = try HandWire([open(name) { _ in }], keys: [key], now: start)
        try wire.run(for: .seconds(9))
        try #require(wire.nodes[0].ethNode.status.head.number == 4)
    }

    @Test(arguments: ["clique", "qbft"]) func editsOfThePastAreRefusedByName(name: String) throws {
        try produceFourBlocks(name)
        #expect(refusal(name, period: 3).contains("blockperiodseconds"))
        #expect(refusal(name) { $0.sections["\(name)@4"] = ["blockperiodseconds": 3] }.contains("block 4"))
        #expect(refusal(name) { $0.sections["\(name)@4"] = stranger }.contains("block 5 or later"))
        #expect(refusal(name) { $0.contractSizeLimit = 100 }.contains("contractSizeLimit"))
        #expect(refusal(name) { $0.chainID = 8 }.contains("chainId"))
        let epoch = refusal(name) {
            $0.clique?.epoch = 3
            $0.sections["qbft"]?.numbers["epochlength"] = 3
        }
        #expect(epoch.contains("epoch"))
    }

    @Test(arguments: ["clique", "qbft"]) func editsThatKeepTheBlocksValidAreAccepted(name: String) throws {
        try produceFourBlocks(name)
        #expect(refusal(name) { $0.sections["\(name)@5"] = stranger } == "")
        #expect(refusal(name) { $0.sections["\(name)@5"] = ["blockperiodseconds": 3] } == "")
        #expect(refusal(name) { $0.sections["qbft"]?.numbers["requesttimeoutseconds"] = 30 } == "")
        #expect(refusal(name, period: 1) == "" && refusal(name, period: 2) == "")
    }

    @Test(arguments: ["clique", "qbft"]) func aChainOfAnEarlierReleaseIsCheckedByItsHeaders(name: String) throws {
        try produceFourBlocks(name)
        var batch = WriteBatch()
        batch.delete(.metadata, Array("settings".utf8))
        store.write(batch, durable: true)
        #expect(refusal(name, period: 3).contains("blockperiodseconds"))
        #expect(refusal(name) { $0.sections["\(name)@3"] = stranger }.contains("block 5 or later"))
        #expect(refusal(name) == "")
    }
}
