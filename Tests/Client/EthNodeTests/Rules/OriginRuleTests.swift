import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@testable import StarlingEthNode

/// Which peers get credit for transactions.
@Suite("Rules: who brought a transaction first")
struct OriginRuleTests {
    @Test("credit comes with the block, for a transaction that came before it", arguments: [false, true])
    func included(isLate: Bool) throws {
        // The block is made two seconds from now.
        let forge = try Forge(Forge.genesis(), blocks: 1, from: -2, transfers: 1)
        let transfer = EncodedList([try Forge.transfer(0)])
        #expect(forge.blocks[0].transactions.count == 1)
        var stage = try Stage(forge.genesis)
        for peer in 1...2 { try stage.join(peer, sharing: [Stage.eth68]) }
        if isLate { stage.run(for: .seconds(5)) }
        for peer in 1...2 { stage.say(.transactions(transfer), by: peer) }
        #expect(stage.node.ethNode.status.pendingCount == 1 && stage.transactionPoints(of: 1) == 0)
        stage.run(for: .seconds(5))
        stage.say(.newBlock(forge.blocks[0], totalDifficulty: 3), by: 2)
        #expect(stage.head == 1)
        #expect(stage.transactionPoints(of: 1) == (isLate ? 0 : 1) && stage.transactionPoints(of: 2) == 0)
    }

    @Test("a peer that sends very many loses only its own credit")
    func bounds() {
        func hash(_ number: Int) -> Hash32 {
            Hash32(filledBy: { $0.storeBytes(of: UInt64(bitPattern: Int64(number)), as: UInt64.self) })
        }
        func peer(_ number: UInt64) -> Peer {
            Peer(
                connection: ConnectionID(rawValue: number), id: NodeID(), publicKey: PublicKey(), isInbound: true,
                clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
        }
        let (start, later) = (Instant(unixSeconds: 10), Instant(unixSeconds: 20))
        var origins = TransactionOrigins()
        origins.add(hash(-1), from: peer(1), at: start)
        for number in 0..<9_000 { origins.add(hash(number), from: peer(2), at: start) }
        #expect(origins.count == 8_193)
        for sender in UInt64(3)..<12 {
            for number in 0..<8_000 { origins.add(hash(Int(sender) * 10_000 + number), from: peer(sender), at: start) }
        }
        #expect(origins.count == 65_536)
        #expect(origins.included([hash(50_000), hash(8_999)], at: later).map(\.connection.rawValue) == [5])
        #expect(origins.included([hash(50_001)], at: start).isEmpty, "it came with the block")
        #expect(origins.count == 65_534)
    }
}
