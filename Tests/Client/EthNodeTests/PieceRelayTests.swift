import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import StarlingTopics
import Testing

@Suite("Large blocks over st.piece/1, between whole nodes")
struct PieceRelayTests {
    private static let blocks: Int = EthVersion.offered(withCells: true).count
    private static let pieces: Int = blocks + 4

    /// A line of four nodes. The first is the signer, and the last lacks `st.piece/1`.
    private struct Line {
        var wire: HandWire
        let keys: [PrivateKey]
        let genesis: Genesis

        /// Fills all pools with 640 KB of transactions, five seconds before the signer's next block.
        init(isSealing: Bool = true) throws {
            let now = Instant(unixSeconds: 1_760_000_000)
            let keys = try (1...4).map { try PrivateKey([UInt8](repeating: $0, count: 32)) }
            var genesis = Genesis.devnet(signers: [keys[0].publicKey.address], period: 10, chainID: 7)
            genesis.timestamp = now.unixSeconds
            let funds = GenesisAccount(balance: 1_000_000_000_000_000_000)
            genesis.setAlloc(keys.map { GenesisAllocation(address: $0.publicKey.address, account: funds) })
            let nodes = try keys.indices.map { index in
                var configuration = ChainNodeConfiguration(
                    key: keys[index], clientID: "test", genesis: genesis, networkID: 7,
                    consensus: try #require(Clique(genesis.config, key: index == 0 ? keys[0] : nil)),
                    executor: TransferExecutor(), advertisedIP: .loopback, udpPort: 30303, tcpPort: 30303)
                configuration.node.discoveryEnabled = false
                return try NodeCore(
                    configuration, store: MemoryStore(), random: NodeRandom(seed: UInt64(index)), now: now)
            }
            (self.keys, self.genesis, wire) = (keys, genesis, try HandWire(nodes, keys: keys, now: now))
            if isSealing { try wire.connect(0, 1, sharing: [1, blocks, pieces]) }
            try wire.connect(1, 2, sharing: [1, blocks, pieces])
            try wire.connect(2, 3, sharing: [1, blocks])
            try wire.run(for: .seconds(2))
            for index in 0..<40 {
                let transaction = LegacyTransaction(
                    nonce: UInt64(index / 4), gasPrice: 10_000_000_000, gasLimit: 300_000, to: Address(), value: 1,
                    data: [UInt8](repeating: 0, count: 16_000)
                ).signed(by: keys[index % 4], chainID: 7)
                for node in isSealing ? [0] : [0, 1] { try wire.submit(transaction, ticket: UInt64(index), at: node) }
            }
            try wire.run(for: .seconds(3))
        }

        var heads: [UInt64] { wire.nodes.map(\.ethNode.status.head.number) }

        /// Runs until just after the signer has sealed its block.
        mutating func seal() throws -> Block {
            try wire.run(for: .milliseconds(5_100))
            let chain = wire.nodes[0].ethNode
            return try #require(try chain.chainStore.block(chain.status.head.hash))
        }

        /// Sends a block in pieces from the second node to the third.
        mutating func inject(_ block: Block, signer: Int = 0) throws {
            var writer = RLPWriter()
            writer.write(CompactBlock(block, totalDifficulty: 3, nonce: 5))
            let manifest = try #require(
                PieceManifest(
                    payload: writer.bytes, on: PieceChannel(genesis: block.header.parentHash),
                    subject: TopicMessageID(prefixOf: block.hash), timestamp: wire.now.unixSeconds, key: keys[signer]))
            for message in [.manifest(manifest), .piece(manifest.id, index: 0, hops: 0, writer.bytes[...])]
                as [PiecesMessage]
            {
                try wire.inject(OutboundMessage(message, capability: pieces), from: 1, to: 2)
            }
        }
    }

    private static func isCompactBlock(_ message: OutboundMessage) -> Bool {
        message.capability == blocks && message.id == BlocksMessageID.compactBlock.rawValue
    }

    @Test func aLargeBlockTravelsInPiecesAndReachesAnOldPeerOverBlocks() throws {
        var line = try Line()
        var compactReceivers: [Int] = []
        line.wire.arrives = { _, to, message in
            if Self.isCompactBlock(message) { compactReceivers.append(to) }
            return true
        }
        #expect(try line.seal().transactions.count == 40)
        #expect(line.heads == [1, 1, 1, 1] && compactReceivers == [3] && line.wire.offences.isEmpty)
    }

    @Test func aBlockWhosePiecesAreWithheldIsRequestedOverBlocks() throws {
        var line = try Line()
        line.wire.arrives = { _, _, message in
            message.capability != Self.pieces || message.id != PiecesMessage.Kind.piece.rawValue
        }
        _ = try line.seal()
        #expect(line.heads == [1, 0, 0, 0])
        try line.wire.run(for: .milliseconds(600))
        #expect(line.heads == [1, 1, 1, 1] && line.wire.offences.isEmpty)
    }

    @Test func aBlockThatCannotBeReconstructedIsRequestedAtOnce() throws {
        var line = try Line()
        line.wire.arrives = { _, _, message in message.capability != 1 }
        for nonce in UInt64(10)..<20 {
            let transaction = LegacyTransaction(
                nonce: nonce, gasPrice: 10_000_000_000, gasLimit: 300_000, to: Address(), value: 1,
                data: [UInt8](repeating: 0, count: 16_000)
            ).signed(by: line.keys[0], chainID: 7)
            try line.wire.submit(transaction, ticket: 100 + nonce, at: 0)
        }
        #expect(try line.seal().transactions.count == 50)
        #expect(line.heads == [1, 1, 1, 1] && line.wire.offences.isEmpty)
    }

    @Test func aValidatorsInvalidPayloadPenalizesNoPeerAndKeepsOutNoBlock() throws {
        var line = try Line(isSealing: false)
        let block = try line.seal()
        var header = block.header
        header.gasLimit = 1
        try line.inject(Block(header: CliqueHeader.sealed(header, with: line.keys[0]), body: block.body))
        try line.inject(Block(header: block.header, body: BlockBody(transactions: [])))
        try line.inject(block, signer: 1)
        #expect(line.heads == [1, 0, 0, 0])
        try line.inject(block)
        #expect(line.heads[2...] == [1, 1] && line.wire.offences.isEmpty)
    }
}
