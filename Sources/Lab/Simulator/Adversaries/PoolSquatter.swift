import StarlingBlocks
package import StarlingEthCrypto
import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

/// Fills its peers' pools with transactions that are never mined, and so cost nothing (DETER, Li et al., CCS 2021).
///
/// It has a few rich accounts. The first transaction of each is priced too low for any block. The following ones, as
/// many as a pool accepts from one sender, outbid all honest transactions. It resends them all in a loop, in case some
/// were evicted.
package struct PoolSquatter: Behaviour {
    /// It sends every 500 ms.
    package var period: Duration? { .milliseconds(500) }

    /// The number of transactions sent to each peer at a time.
    private static let perBatch = 64
    private static let lowestPrice = UInt256(1)
    /// Ten times what honest senders pay.
    private static let highestPrice = UInt256(10_000_000_000_000)
    /// The minimum balance of each account, in wei.
    package static let balance = UInt256(1_000_000_000_000_000_000) &* 1_000_000

    private let transactions: [Transaction]
    private var next = 0

    /// - Parameters:
    ///   - accounts: accounts with at least `balance`.
    ///   - each: the number of transactions of each account.
    package init(accounts: [PrivateKey], each: Int, chainID: UInt64) {
        transactions = accounts.flatMap { key in
            (0..<max(1, each)).map { nonce in
                let price = nonce == 0 ? Self.lowestPrice : Self.highestPrice
                return DynamicFeeTransaction(
                    chainID: chainID, nonce: UInt64(nonce), maxPriorityFeePerGas: price, maxFeePerGas: price,
                    gasLimit: 21_000, to: key.publicKey.address, value: 1
                ).signed(by: key)
            }
        }
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        guard !transactions.isEmpty else { return [] }
        let batch = (0..<min(Self.perBatch, transactions.count)).map { transactions[(next + $0) % transactions.count] }
        next = (next + batch.count) % transactions.count
        return node.peers(sharing: "eth").map { $0.sendAction(.transactions(EncodedList(batch))) }
    }
}
