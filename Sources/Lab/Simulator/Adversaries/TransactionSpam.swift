import StarlingBlocks
package import StarlingEthCrypto
import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

/// Floods its peers with correctly signed transactions that can hardly ever be included (DETER, Li et al., CCS 2021;
/// MPFuzz, arXiv 2312.02642). None of them costs the attacker anything:
///
/// - from accounts without balance,
/// - at a very high price, but with a nonce far too high,
/// - with the next nonce, but so cheap that no block includes them; honest nodes relay these,
/// - replacements of the same nonce again and again, each slightly more expensive; honest nodes relay these as well.
package struct TransactionSpam: Behaviour {
    /// It sends every 500 ms.
    package var period: Duration? { .milliseconds(500) }

    private let perBatch: Int
    /// Accounts with a small balance.
    private let accounts: [PrivateKey]
    private let chainID: UInt64
    private var count = 0
    private var gapped: UInt64 = 0
    private var cheap: UInt64 = 0
    private var replaced = 0
    private var price = Self.lowestPrice

    private static let lowestPrice = UInt256(1_000)
    /// More than any honest sender pays, but a transaction at this price is within an account's balance.
    private static let highestPrice = UInt256(10_000_000_000_000)
    /// Below the base fee, unless the network has been idle for long.
    private static let replacementLimit = UInt256(100_000)
    /// The minimum balance of each account, in wei.
    package static let balance = UInt256(1_000_000_000_000_000_000)
    /// The number of queued transactions that a pool keeps of one sender (go-ethereum's `AccountQueue`).
    private static let gappedPerAccount: UInt64 = 64

    /// - Parameters:
    ///   - perSecond: the number of transactions per second, to each peer.
    ///   - accounts: accounts with at least `balance`.
    package init(perSecond: Int = 20, accounts: [PrivateKey], chainID: UInt64) {
        perBatch = max(1, perSecond / 2)
        self.accounts = accounts
        self.chainID = chainID
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        guard !accounts.isEmpty else { return [] }
        let batch = (0..<perBatch).map { _ in transaction(&random) }
        return node.peers(sharing: "eth").map { $0.sendAction(EthMessage.transactions(EncodedList(batch))) }
    }

    private mutating func transaction(_ random: inout NodeRandom) -> Transaction {
        count += 1
        // The first half of the accounts sends nonces that are too high, one account sends cheap transactions, the
        // others replace theirs.
        let ahead = max(1, accounts.count / 2)
        switch count % 4 {
        case 0: return sign(0, Self.highestPrice, by: PrivateKey.generate(using: &random))
        case 1:
            gapped += 1
            let account = Int(gapped / Self.gappedPerAccount % UInt64(ahead))
            return sign(1_000_000 + gapped, Self.highestPrice, by: accounts[account])
        case 2:
            cheap += 1
            return sign(cheap - 1, Self.lowestPrice, by: accounts[accounts.count - 1])
        default:
            let replacing = accounts.dropFirst(ahead).dropLast()
            return replacement(of: replacing.isEmpty ? accounts.suffix(1) : replacing)
        }
    }

    private mutating func replacement(of accounts: ArraySlice<PrivateKey>) -> Transaction {
        price = price &+ (price.dividedBy(8)?.quotient ?? .zero)
        if price > Self.replacementLimit {
            price = Self.lowestPrice
            replaced += 1
        }
        return sign(0, price, by: accounts[accounts.startIndex + replaced % accounts.count])
    }

    private func sign(_ nonce: UInt64, _ price: UInt256, by key: PrivateKey) -> Transaction {
        DynamicFeeTransaction(
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: price, maxFeePerGas: price, gasLimit: 21_000,
            to: key.publicKey.address, value: 1
        ).signed(by: key)
    }
}
