import StarlingBlocks
import StarlingPrimitives
import Testing

@testable import StarlingGossip

@Suite("Flow control towards go-ethereum") struct SendWindowTests {
    private let geth = makePeer(1, client: "Geth/v1.17.6-stable/linux-amd64/go1.24.13")

    /// The hashes that each peer was sent or announced within two seconds.
    private func offers(_ rounds: inout GossipRounds) -> [UInt64: Set<Hash32>] {
        rounds.wait(.seconds(2))
        let sent = rounds.actions()
        return sent.transactions.merging(sent.announced, uniquingKeysWith: +).mapValues(Set.init)
    }

    @Test(arguments: [true, false]) func longChainsAreSentAsTheyAreMined(isConnectedFirst: Bool) throws {
        let wallets = (1...3).map { Wallet($0) }
        let chains = wallets.map { wallet in (0..<1_800).map { wallet.transfer($0) } }
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(0), period: 60, now: rounds.now)
        if isConnectedFirst { rounds.join([geth, makePeer(2)]) }
        for (wallet, chain) in zip(wallets, chains) { rounds.add(wallet, chain) }
        if !isConnectedFirst { rounds.join([geth, makePeer(2)]) }
        let first = offers(&rounds)
        #expect(first[2]?.count == 5_400)

        // Each block mines up to 400 transactions of each sender, of those that have passed through the peer.
        var (held, mined) = (first[1] ?? [], [0, 0, 0])
        for number: UInt64 in 1...8 {
            #expect(held.count <= 3_072 + 3 * 16)
            var (included, accounts): ([Hash32], [Address: PoolAccount]) = ([], [:])
            for index in chains.indices {
                let next = chains[index][mined[index]...].prefix(400).map(\.hash).prefix { held.contains($0) }
                mined[index] += next.count
                included += next
                accounts[wallets[index].address] = PoolAccount(nonce: UInt64(mined[index]), balance: ether)
            }
            held.subtract(included)
            _ = rounds.pool.newHead(.standard, included: included, accounts: accounts, now: rounds.now)
            rounds.newBlock(number, isFull: true)
            held.formUnion(offers(&rounds)[1] ?? [])
        }
        #expect(mined == [1_800, 1_800, 1_800])
    }

    @Test func manySendersShrinkTheWindow() {
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(0), period: 60, now: rounds.now)
        rounds.join([geth])
        var sent = Set<Hash32>()
        for nonces: Range<UInt64> in [0..<16, 16..<26] {
            for wallet in (1...220).map({ Wallet($0) }) { rounds.add(wallet, nonces.map { wallet.transfer($0) }) }
            sent.formUnion(offers(&rounds)[1] ?? [])
            rounds.newBlock(nonces.upperBound, isFull: true)
        }
        sent.formUnion(offers(&rounds)[1] ?? [])
        #expect(sent.count == 4_096)
    }

    @Test func aWithheldTransactionSaysWhatItWaitsFor() throws {
        let wallet = Wallet(1)
        let chain = (0..<1_553).map { wallet.transfer($0) }
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(0), period: 60, now: rounds.now)
        rounds.join([geth])
        rounds.add(wallet, chain)
        #expect(offers(&rounds)[1] == Set(chain.dropLast().map(\.hash)))
        let delays = try chain.suffix(2).map {
            rounds.gossip.delay(of: try #require(rounds.pool[$0.hash]), now: rounds.now)
        }
        #expect(delays[0] == nil && delays[1]?.contains("go-ethereum") == true)
    }
}
