import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

extension GossipRounds {
    /// A new head whose block has these transactions of other senders, and is full or not.
    mutating func newBlock(_ number: UInt64, _ transactions: [Transaction] = [], isFull: Bool = false) {
        var header = Header()
        (header.gasLimit, header.gasUsed, header.baseFeePerGas) = (30_000_000, isFull ? 30_000_000 : 0, gwei)
        let usage = BlockUsage(header, transactions: transactions, config: ChainConfig(chainID: Wallet.chainID))
        gossip.headChanged(to: .block(number), block: usage, pool: pool, now: now)
    }
}

@Suite("Transactions that blocks leave out are sent again") struct RebroadcastTests {
    let wallet = Wallet(1)

    /// A node with one peer, which has been sent the transactions.
    private func rounds(_ transactions: [Transaction], client: String = "test") -> GossipRounds {
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(0), period: 1, now: rounds.now)
        rounds.join([makePeer(1, client: client)])
        rounds.add(wallet, transactions)
        rounds.wait(.milliseconds(500))
        _ = rounds.actions()
        return rounds
    }

    /// One block a second. Returns what was sent after each, by block number.
    private func run(
        _ rounds: inout GossipRounds, blocks: ClosedRange<UInt64>, _ included: [Transaction] = [], isFull: Bool = false
    ) -> [UInt64: Sent] {
        var sent: [UInt64: Sent] = [:]
        for number in blocks {
            rounds.newBlock(number, included, isFull: isFull)
            rounds.wait(.seconds(1))
            let actions = rounds.actions()
            if actions.messages > 0 { sent[number] = actions }
        }
        return sent
    }

    @Test func firstAsAnnouncementsThenInFullWithBackOff() {
        let transactions = [wallet.large(0), wallet.transfer(1)]
        var rounds = rounds(transactions)
        let sent = run(&rounds, blocks: 1...40)
        #expect(sent.keys.sorted() == [3, 5, 9, 17, 33])
        #expect(sent[3]?.announced[1] == transactions.map(\.hash) && sent[5]?.transactions.isEmpty == true)
        #expect(sent[9]?.transactions[1] == transactions.map(\.hash) && sent[9]?.announced.isEmpty == true)
    }

    @Test func largeOnesAreOnlyAnnouncedToStarling() {
        let transactions = [wallet.transfer(0), wallet.large(1)]
        var rounds = rounds(transactions, client: "starling/v1")
        let sent = run(&rounds, blocks: 1...9)[9]
        #expect(sent?.transactions[1] == [transactions[0].hash])
        #expect(sent?.announced[1] == [transactions[1].hash])
    }

    @Test(arguments: ["Nethermind/v1", "besu/v26", "Geth/v1", "starling/v1"], [false, true])
    func pushesStayBelowTheFloodLimitUnlessTheyAreReallyLost(client: String, areCheap: Bool) {
        var rounds = rounds((0..<700).map { wallet.transfer($0) }, client: client)
        let sent = run(&rounds, blocks: 1...9, areCheap ? [Wallet(2).transfer(0, tip: 2 * gwei)] : [])[9]
        let (pushed, announced) = (sent?.transactions[1]?.count ?? 0, sent?.announced[1]?.count ?? 0)
        #expect(pushed + announced == 700)
        #expect(areCheap || ["Nethermind/v1", "besu/v26"].contains(client) ? pushed <= 200 : pushed == 700)
    }

    @Test func aMinedTransactionResetsTheBackOff() {
        var rounds = rounds([wallet.transfer(0), wallet.transfer(1)])
        _ = run(&rounds, blocks: 1...20)
        _ = rounds.pool.newHead(.standard, included: [wallet.transfer(0).hash], accounts: [:], now: rounds.now)
        #expect(run(&rounds, blocks: 21...21)[21]?.transactions[1] == [wallet.transfer(1).hash])
    }

    @Test func aFullBlockCountsOnlyIfItIncludesCheaperOnes() {
        for (tip, isSent) in [(UInt256(1), true), (gwei, false), (2 * gwei, false)] {
            var rounds = rounds([wallet.transfer(0)])
            let sent = run(&rounds, blocks: 1...10, [Wallet(2).transfer(0, tip: tip)], isFull: true)
            #expect(sent.isEmpty != isSent, "\(tip)")
        }
    }

    @Test func whatDoesNotPayTheBaseFeeIsNotSentAgain() {
        var rounds = rounds([wallet.transfer(0), wallet.transfer(1, tip: 1, maxFee: 5), wallet.transfer(2)])
        #expect(run(&rounds, blocks: 1...3)[3]?.announced[1] == [wallet.transfer(0).hash])
    }

    @Test func aChainWithoutBlocksCountsToo() {
        var rounds = rounds([wallet.transfer(0)])
        rounds.wait(.seconds(5))
        #expect(rounds.actions().announced[1] == [wallet.transfer(0).hash])
    }

    @Test func theIdleTimeFollowsTheBlockPeriod() {
        var rounds = rounds([wallet.transfer(0)])
        var usage = BlockUsage(Header(), transactions: [], config: ChainConfig(chainID: Wallet.chainID))
        usage.nextPeriod = 10
        rounds.gossip.headChanged(to: .block(1), block: usage, pool: rounds.pool, now: rounds.now)
        rounds.wait(.seconds(25))
        #expect(rounds.actions().messages == 0)
        rounds.wait(.seconds(10))
        #expect(rounds.actions().announced[1] == [wallet.transfer(0).hash])
    }

    @Test func aWithheldTransactionIsNotRevealed() throws {
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(0), period: 1, now: rounds.now)
        rounds.gossip.makePrivate(random: NodeRandom(seed: 1))
        let known = makePeer(1)
        rounds.join([
            Peer(
                connection: known.connection, id: known.id, publicKey: known.publicKey, isInbound: true,
                clientID: "spy", endpoint: known.endpoint)
        ])
        let addition = try rounds.pool.add(wallet.candidate(wallet.transfer(0)), now: rounds.now)
        rounds.gossip.withhold(addition.hash, pool: rounds.pool)
        rounds.gossip.added(addition.promoted, pool: rounds.pool, now: rounds.now)
        #expect(run(&rounds, blocks: 1...20).isEmpty)
    }

    @Test func allPeersShareAByteBudget() throws {
        var rounds = rounds((0..<400).map { wallet.transfer($0) })
        rounds.join((2...300).map { makePeer($0) })
        let sent = try #require(run(&rounds, blocks: 1...3)[3])
        #expect(sent.announced[1]?.count == (2 << 20) / (38 * 300))
    }

    @Test func itIsStalledAfterHalfAMinuteUnlessItPaysLessThanOthers() {
        for (others, isStalled) in [([], true), ([Wallet(2).transfer(0, tip: 2 * gwei)], false)] {
            var rounds = rounds([wallet.transfer(0), wallet.transfer(1)])
            _ = run(&rounds, blocks: 1...30, others)
            #expect(rounds.gossip.stalled.isEmpty)
            _ = run(&rounds, blocks: 31...34, others)
            #expect(rounds.gossip.stalled.map(\.hash) == (isStalled ? [wallet.transfer(0).hash] : []))
        }
    }

    /// Whether a transfer is stalled after ten empty blocks, and then forty with spare gas and these transactions.
    private func isStalled(by others: [Transaction], gasUsed: UInt64, areNewer: Bool) -> Bool {
        var rounds = rounds([wallet.transfer(0)])
        let start = rounds.now
        _ = run(&rounds, blocks: 1...10)
        var header = Header()
        (header.gasLimit, header.gasUsed, header.baseFeePerGas) = (1_000_000_000, gasUsed, gwei)
        var usage = BlockUsage(header, transactions: others, config: ChainConfig(chainID: Wallet.chainID))
        for number: UInt64 in 11...50 {
            usage.lastArrival = areNewer ? rounds.now : start
            rounds.gossip.headChanged(to: .block(number), block: usage, pool: rounds.pool, now: rounds.now)
            rounds.wait(.seconds(1))
        }
        return !rounds.gossip.stalled.isEmpty
    }

    @Test func aHeavyBlockStallsOnlyTheTransactionsThatItOvertakes() {
        let equal = [Wallet(2).transfer(0)]
        #expect(!isStalled(by: equal, gasUsed: 18_000_000, areNewer: false))
        #expect(isStalled(by: equal, gasUsed: 18_000_000, areNewer: true))
        #expect(isStalled(by: [Wallet(2).transfer(0, tip: 1)], gasUsed: 18_000_000, areNewer: false))
        #expect(isStalled(by: equal, gasUsed: 21_000, areNewer: false))
    }

    @Test func aLargeBlockStallsNothing() {
        let other = Wallet(2).transfer(0)
        let many = Array(repeating: other, count: (512 << 10) / other.size + 1)
        #expect(!isStalled(by: many, gasUsed: 100_000_000, areNewer: true))
    }
}
