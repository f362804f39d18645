import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("Private transactions")
struct TransactionStemTests {
    private let wallet = Wallet(1)
    private let dialed = (1...6).map { makePeer(UInt64($0)) }

    private func inbound(_ number: UInt64) -> Peer {
        let model = makePeer(number)
        var peer = Peer(
            connection: model.connection, id: model.id, publicKey: model.publicKey, isInbound: true, clientID: "",
            endpoint: model.endpoint)
        peer.version = model.version
        return peer
    }

    /// A node whose user has just sent a transaction.
    private func sending(to peers: [Peer]) throws -> (rounds: GossipRounds, transaction: Transaction) {
        var rounds = GossipRounds()
        rounds.gossip.makePrivate(random: NodeRandom(seed: 2))
        rounds.join(peers)
        let transaction = wallet.transfer(0)
        let ready = try rounds.pool.add(wallet.candidate(transaction), now: rounds.now).promoted
        rounds.gossip.withhold(transaction.hash, pool: rounds.pool)
        rounds.gossip.added(ready, pool: rounds.pool, now: rounds.now)
        return (rounds, transaction)
    }

    /// The peers that hear of a transaction within some seconds.
    private func told(_ rounds: inout GossipRounds, within seconds: Double) -> Set<UInt64> {
        rounds.wait(.seconds(seconds))
        let sent = rounds.actions()
        return Set(sent.transactions.keys).union(sent.announced.keys)
    }

    @Test func onePeerGetsItThenASecondThenAll() throws {
        var rounds = try sending(to: dialed).rounds
        let steps = (0..<170).map { _ in told(&rounds, within: 0.1).count }.filter { $0 > 0 }
        #expect(steps.prefix(2) == [1, 1] && steps.reduce(0, +) == 6)
    }

    @Test func noSecondPeerIsNeededOnceItHasSpread() throws {
        var (rounds, transaction) = try sending(to: dialed)
        let stem = told(&rounds, within: 1)
        let other = try #require(dialed.first { !stem.contains($0.connection.rawValue) })
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([.init(transaction)])), from: other)
        #expect(told(&rounds, within: 2.9).isEmpty)
        #expect(told(&rounds, within: 4.2).count == 4)
        transaction = wallet.transfer(1)
        rounds.add(wallet, [transaction])
        #expect(told(&rounds, within: 1).count == 6, "those of others aren't held back")
    }

    @Test func whoDialsThisNodeOrAsksLearnsNothing() throws {
        let (made, transaction) = try sending(to: [inbound(7)])
        var rounds = made
        rounds.join([inbound(8)])
        #expect(told(&rounds, within: 60).isEmpty)
        rounds.receive(.getPooledTransactions(requestID: 1, [transaction.hash]), from: inbound(7))
        #expect(rounds.actions().answers.map(\.hashes) == [[]])
        rounds.join([dialed[0]])
        #expect(told(&rounds, within: 2) == [1])
    }
}
