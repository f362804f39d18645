import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@Suite("Rules: the allowlist of senders")
struct SenderAllowlistTests {
    @Test func onlyListedSendersEnterAndStayInThePool() throws {
        var stage = try Stage(Forge.genesis()) { $0.chain.allowedSenders = [] }
        for peer in 1...2 { try stage.join(peer, sharing: [Stage.eth68]) }
        stage.submit(try Forge.transfer(0), ticket: 1)
        stage.say(.transactions(EncodedList([try Forge.transfer(1)])), by: 1)
        #expect(stage.answers[1] == .failure(.senderNotAllowed))
        #expect(stage.node.ethNode.transactionPool.isEmpty && stage.offences(of: 1).isEmpty)

        stage.handle(.command(EthNode.name, ChainCommand.allowSenders([try Forge.signer().publicKey.address])))
        stage.submit(try Forge.transfer(0), ticket: 2)
        stage.say(.transactions(EncodedList([try Forge.transfer(1), try Forge.transfer(5)])), by: 2)
        #expect(stage.node.ethNode.transactionPool.count == 3)

        stage.handle(.command(EthNode.name, ChainCommand.allowSenders([.zero])))
        stage.push(try Forge(Forge.genesis(), blocks: 1), by: 1)
        #expect(stage.node.ethNode.transactionPool.isEmpty)
        #expect(stage.node.ethNode.snapshot.transactions.droppedCount == 1)
    }

    @Test func blocksWithOtherSendersStayValid() throws {
        var stage = try Stage(Forge.genesis()) { $0.chain.allowedSenders = [] }
        try stage.join(1, sharing: [Stage.eth68])
        stage.push(try Forge(Forge.genesis(), blocks: 2, transfers: 1), by: 1)
        #expect(stage.head == 2)
    }
}
