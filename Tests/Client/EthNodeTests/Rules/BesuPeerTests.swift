import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingGenesis
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingTestKernel
import StarlingTestVectors
import Testing

/// A peer that speaks as Besu does, on chains of the genesis files that Besu's users have.
///
/// In each version of `eth`, Besu sends new blocks whole by NewBlock and expects them so (its BlockBroadcaster and
/// BlockPropagationManager). It has neither `blocks/1` nor `topics/2`.
@Suite("A peer as Besu is")
struct BesuPeerTests {
    private static let clientID = "besu/v26.1.0/linux-x86_64/openjdk-java-21"

    /// A file of Tests/Support/BesuGenesis whose only signer or validator has `key`.
    private func genesis(_ name: String, validator key: PrivateKey) throws -> Genesis {
        let file = TestVectors.repository.appendingPathComponent("Tests/Support/BesuGenesis/\(name).json")
        var genesis = try GenesisFile.parse(Array(Data(contentsOf: file)), file: name).genesis
        let address = key.publicKey.address
        if genesis.config.clique == nil {
            var writer = RLPWriter()
            writer.write(BFTExtraData(validators: [address]))
            genesis.extraData = writer.bytes
        } else {
            genesis.extraData = [UInt8](repeating: 0, count: 32) + address.bytes + [UInt8](repeating: 0, count: 65)
        }
        return genesis
    }

    @Test(
        "gets this node's blocks, and the node takes the peer's",
        arguments: ["quickstart-clique", "quickstart-qbft", "generated-qbft", "cancun-only", "london-and-prague"],
        [Stage.eth68, Stage.eth69, 2, Stage.eth71])
    func blocksGoBothWays(form: String, version: Int) throws {
        let key = try Forge.signer()
        let genesis = try genesis(form, validator: key)
        var signer = try Stage(genesis, signer: key)
        try signer.join(1, sharing: [version], as: Self.clientID)
        let isFree = form != "london-and-prague"
        if isFree {
            // Where the base fee is 0, an account without ether can send.
            let call = LegacyTransaction(nonce: 0, gasPrice: 0, gasLimit: 21_000, to: Address())
            signer.submit(call.signed(by: key, chainID: genesis.config.chainID), ticket: 1)
        }
        signer.run(for: .seconds(40))
        var follower = try Stage(genesis)
        follower.run(for: .seconds(40))
        try follower.join(1, sharing: [version], as: Self.clientID)
        var transactions = 0
        for case .newBlock(let block, let totalDifficulty) in signer.eth(to: 1) {
            #expect(block.header.baseFeePerGas.map(\.isZero) == isFree)
            transactions += try block.decoded().transactions.count
            follower.say(.newBlock(block, totalDifficulty: totalDifficulty), by: 1)
        }
        #expect(signer.head > 1 && follower.head == signer.head)
        #expect(transactions == (isFree ? 1 : 0))
        #expect(signer.offences(of: 1).isEmpty && follower.offences(of: 1).isEmpty)
    }

    @Test("gets a round change with an element for access lists since version 26.1, which older ones refuse")
    func roundChanges() throws {
        let rows = [
            ("besu/v26.1.0/linux-x86_64/openjdk-java-21", 4), ("besu/v26.0.9/linux-x86_64", 3), ("besu/v25.12.0", 3),
            ("besu/v27.0.0", 4), ("besu/v26", 3), ("starling/v0.1.0/linux-amd64/swift6", 3),
        ]
        let key = try Forge.signer()
        let validators = try [key] + (1...rows.count).map { try Stage.key($0) }
        var genesis = Genesis.devnet()
        QBFT.configure(&genesis, producers: validators.map(\.publicKey.address), period: 1)
        var stage = try Stage(genesis, signer: key)
        let istanbul = try #require(stage.node.capabilityStatuses.firstIndex { $0.name.name == "istanbul" })
        for (index, row) in rows.enumerated() {
            try stage.join(index + 1, sharing: [Stage.eth69, istanbul], as: row.0)
        }
        // Nobody else votes, so the round ends.
        stage.run(for: .seconds(30))
        for (index, row) in rows.enumerated() {
            let change = stage.sent.first {
                $0.peer == index + 1 && $0.message.capability == istanbul && $0.message.id == 0x15
            }
            var reader = RLPReader(try #require(change?.message.rlp, "\(row.0)"))
            let list = try reader.readList()
            #expect(try list.countItems() == row.1, "\(row.0)")
        }
    }
}
