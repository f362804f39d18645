import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@Suite("Blocks for and from peers without blocks/1")
struct NeighbourTests {
    private static let besu = "besu/v26.1.0/linux-x86_64/openjdk-java-21"
    private static let starling = "starling/v0.1.0/linux-amd64/swift6"
    private static let geth = "Geth/v1.16.2-stable-abcdef12/linux-amd64/go1.24.5"
    private static let oldGeth = "Geth/v8/v1.13.15-stable-c5ba367e/linux-amd64/go1.21.6"

    /// Pushes a block to a node that has another peer, and returns what that one is sent.
    private func relayed(to clientID: String, sharing places: [Int]) throws -> [EthMessageID] {
        let genesis = try Forge.genesis()
        let forge = try Forge(genesis, blocks: 1)
        var stage = try Stage(genesis)
        try stage.join(1, sharing: [Stage.eth68])
        try stage.join(2, sharing: places, as: clientID)
        stage.clear()
        stage.say(.newBlock(forge.blocks[0], totalDifficulty: forge.heads[0].totalDifficulty), by: 1)
        #expect(stage.head == 1)
        return stage.ids(to: 2)
    }

    @Test("new blocks go by NewBlock to whoever takes them, and never to go-ethereum since 1.14")
    func receivers() throws {
        let (eth68, eth69, eth71) = (Stage.eth68, Stage.eth69, Stage.eth71)
        let rows: [(String, Int, Bool)] = [
            (Self.besu, eth68, true), (Self.besu, eth69, true), (Self.besu, eth71, true),
            (Self.starling, eth68, true), (Self.starling, eth69, true),
            (Self.geth, eth68, false), (Self.geth, eth69, false), (Self.geth, eth71, false),
            (Self.oldGeth, eth68, true), (Self.oldGeth, eth69, false), ("Geth", eth68, false),
            ("Geth/v1.13.0", eth68, true), ("Geth/v1.14.0", eth68, false), ("Geth/v2.0.0", eth68, false),
            ("", eth68, true), ("other/v1", eth69, false),
        ]
        for (clientID, version, isSent) in rows {
            #expect(
                try relayed(to: clientID, sharing: [version]) == (isSent ? [.newBlock] : []), "\(clientID) \(version)")
        }
        #expect(try relayed(to: Self.besu, sharing: [eth69, Stage.blocks]).isEmpty)
    }

    @Test("the head isn't announced to go-ethereum by NewBlockHashes either")
    func head() throws {
        let genesis = try Forge.genesis()
        let forge = try Forge(genesis, blocks: 1)
        for (clientID, expected) in [(Self.geth, [EthMessageID]()), (Self.oldGeth, [.newBlockHashes])] {
            var stage = try Stage(genesis)
            try stage.join(1, sharing: [Stage.eth68])
            try stage.join(2, sharing: [Stage.eth68], as: clientID) {
                $0.say(.newBlock(forge.blocks[0], totalDifficulty: forge.heads[0].totalDifficulty), by: 1)
                $0.clear()
            }
            #expect(stage.ids(to: 2) == expected, "\(clientID)")
        }
    }

    @Test("NewBlock is taken on every version of eth", arguments: [Stage.eth68, Stage.eth69, Stage.eth71])
    func taken(version: Int) throws {
        let genesis = try Forge.genesis()
        let forge = try Forge(genesis, blocks: 1)
        var stage = try Stage(genesis)
        try stage.join(1, sharing: [version], as: Self.besu)
        stage.say(.newBlock(forge.blocks[0], totalDifficulty: forge.heads[0].totalDifficulty), by: 1)
        #expect(stage.head == 1 && stage.offences(of: 1).isEmpty)
    }
}
