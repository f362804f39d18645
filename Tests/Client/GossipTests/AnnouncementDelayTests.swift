import Foundation
import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("Staggered announcements don't slow a network down") struct AnnouncementDelayTests {
    private static let isLong: Bool = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

    enum Layout: CaseIterable {
        /// About 50 peers per node.
        case dense
        /// About 20 peers per node, as in the following layouts.
        case sparse
        case shortIDs
        case halfStateless
        /// A fifth of the nodes accept no connections, and have three peers.
        case leaves
        /// Every tenth transaction is too large to be pushed.
        case largeTransactions
    }

    private struct Outcome: Equatable {
        /// The mean times until 95% of the nodes, and all of them, have a transaction.
        var most: Duration = .zero
        var all: Duration = .zero
        var messages: Int
    }

    /// Submits 20 transactions per second, two per sender.
    private func run(_ layout: Layout, nodes: Int, transactions: Int, isStaggered: Bool) throws -> Outcome {
        var limits = TransactionGossipLimits()
        if !isStaggered { limits.promptPeers = .max }
        let listeners = layout == .leaves ? nodes * 4 / 5 : nodes
        let dials = (0..<nodes).map { $0 >= listeners ? 3 : layout == .dense ? 25 : 10 }
        let network = GossipNetwork(
            dials: dials, listeners: listeners, limits: limits, hasShortIDs: layout == .shortIDs, seed: 1)
        if layout == .halfStateless { network.stateless = Set(stride(from: 1, to: nodes, by: 2)) }
        var random = NodeRandom(seed: 2)
        var time = Duration.zero
        for index in 0..<transactions {
            let (nonce, sender) = index.quotientAndRemainder(dividingBy: transactions / 2)
            let wallet = Wallet(UInt64(sender))
            let isLarge = layout == .largeTransactions && index % 10 == 3
            let transaction = isLarge ? wallet.large(UInt64(nonce)) : wallet.transfer(UInt64(nonce))
            time += random.duration(below: .milliseconds(100))
            network.submit(transaction, by: wallet, at: sender * 97 % nodes, after: time)
        }
        network.run()
        try #require(network.delays.values.map(\.count) == Array(repeating: nodes, count: transactions))
        var outcome = Outcome(messages: network.messageCount)
        for delays in network.delays.values {
            outcome.most += delays[(nodes * 95 - 1) / 100] / transactions
            outcome.all += delays[nodes - 1] / transactions
        }
        return outcome
    }

    @Test func aClusterOfFourIsUnchanged() throws {
        let prompt = try run(.dense, nodes: 4, transactions: 40, isStaggered: false)
        #expect(try run(.dense, nodes: 4, transactions: 40, isStaggered: true) == prompt)
    }

    @Test(arguments: isLong ? Layout.allCases : [.dense])
    func reachingMostNodesTakesAtMostATenthLonger(layout: Layout) throws {
        let nodes = Self.isLong ? 1_000 : 30
        let transactions = Self.isLong ? 30 : 16
        let prompt = try run(layout, nodes: nodes, transactions: transactions, isStaggered: false)
        let staggered = try run(layout, nodes: nodes, transactions: transactions, isStaggered: true)
        print("\(nodes) nodes, \(layout): prompt \(prompt), staggered \(staggered)")
        #expect(staggered.most <= prompt.most * 1.1)
        if layout == .dense { #expect(staggered.messages < prompt.messages * 2 / 3) }
    }
}
