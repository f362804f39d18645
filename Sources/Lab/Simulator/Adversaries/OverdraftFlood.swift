import StarlingBlocks
package import StarlingEthCrypto
import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

/// Fills its peers' pools with transactions that are affordable one by one, but not together ("latent overdraft", arXiv
/// 2312.02642).
///
/// Each spends its sender's whole balance. Once one is mined, the sender's others become invalid without having cost
/// anything.
package struct OverdraftFlood: Behaviour {
    /// It sends every 500 ms.
    package var period: Duration? { .milliseconds(500) }

    /// The number of transactions sent to each peer at a time.
    private static let perBatch = 64
    /// Ten times what honest senders pay.
    static let price = UInt256(10_000_000_000_000)

    private let transactions: [Transaction]
    private var next = 0

    /// - Parameters:
    ///   - accounts: accounts that each hold `balance`.
    ///   - each: the number of transactions of each account.
    package init(accounts: [PrivateKey], balance: UInt256, each: Int, chainID: UInt64) {
        let all = balance &- Self.price &* 21_000
        transactions = (0..<max(1, each)).flatMap { nonce in
            accounts.indices.map { index in
                Self.transfer(
                    UInt64(nonce), all, to: accounts[(index + 1) % accounts.count], by: accounts[index], chainID)
            }
        }
    }

    static func transfer(
        _ nonce: UInt64, _ value: UInt256, price: UInt256 = price, to receiver: PrivateKey, by key: PrivateKey,
        _ chainID: UInt64
    ) -> Transaction {
        DynamicFeeTransaction(
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: price, maxFeePerGas: price, gasLimit: 21_000,
            to: receiver.publicKey.address, value: value
        ).signed(by: key)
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
