package import StarlingEthCrypto
import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

/// Evicts honest transactions from its peers' pools, and then invalidates its own (arXiv 2312.02642).
///
/// Each account sends a sequence of high-priced transactions. It then replaces the first with one that spends the whole
/// balance, which makes the rest unaffordable.
package struct ReplacementFlood: Behaviour {
    /// It sends every 500 ms.
    package var period: Duration? { .milliseconds(500) }

    private let accounts: [PrivateKey]
    private let balance: UInt256
    private let each: Int
    private let chainID: UInt64
    private var turn = 0

    /// - Parameters:
    ///   - accounts: accounts that each hold `balance`.
    ///   - each: the number of transactions of each account.
    package init(accounts: [PrivateKey], balance: UInt256, each: Int, chainID: UInt64) {
        self.accounts = accounts
        self.balance = balance
        self.each = max(1, each)
        self.chainID = chainID
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        guard !accounts.isEmpty else { return [] }
        let key = accounts[turn / 2 % accounts.count]
        let receiver = accounts[(turn / 2 + 1) % accounts.count]
        // After each pass over all accounts, it continues with higher nonces.
        let first = UInt64(turn / 2 / accounts.count * each)
        let isReplacement = turn % 2 == 1
        turn += 1
        let price = isReplacement ? OverdraftFlood.price &* 2 : OverdraftFlood.price
        let value = isReplacement ? balance &- price &* 21_000 : 1
        let batch = (0..<(isReplacement ? 1 : UInt64(each))).map { nonce in
            OverdraftFlood.transfer(first + nonce, value, price: price, to: receiver, by: key, chainID)
        }
        return node.peers(sharing: "eth").map { $0.sendAction(.transactions(EncodedList(batch))) }
    }
}
