import StarlingBlocks
import StarlingEthWire
public import StarlingPrimitives

/// The size limits of the pool, and its requirements for a transaction.
public struct PoolLimits: Hashable, Sendable {
    /// The maximum number of transactions.
    public var maxCount = 16_384
    /// The maximum size of all transactions, in bytes.
    public var maxBytes = 64 << 20
    /// The maximum size of all blobs, in bytes, with their proofs.
    public var maxBlobBytes = 128 << 20
    /// The maximum number of blob transactions of one sender (go-ethereum core/txpool/blobpool, `maxTxsPerAccount`).
    public var maxBlobTransactionsPerSender = 16
    /// The maximum number of transactions of one sender.
    public var maxPerSender = 4_096
    /// The maximum size of one sender's transactions, in bytes.
    public var maxBytesPerSender = 16 << 20
    /// The number of transactions that a sender keeps in a full pool, even if senders with more transactions pay more
    /// (go-ethereum's `AccountSlots`).
    public var slotsPerSender = 16
    /// The maximum size of the transactions in a sender's slots, in bytes: 16 of go-ethereum's slots of 32 KiB.
    public var slotBytesPerSender = 512 << 10
    /// The maximum number of evictions for one new transaction, which is refused if it needs more. This bounds the cost
    /// of undoing the evictions after a refusal.
    public var maxEvictions = 64
    /// The maximum number of queued transactions, which can't be executed yet.
    public var maxQueued = 2_048
    /// The maximum number of queued transactions of one sender (go-ethereum's `AccountQueue`).
    public var maxQueuedPerSender = 64
    /// The percentage by which both fees must rise to replace a transaction (go-ethereum's `PriceBump`).
    public var priceBump: UInt64 = 10
    /// The same for blob transactions, which cost more to relay.
    public var blobPriceBump: UInt64 = 100
    /// The minimum tip, in wei (go-ethereum's `PriceLimit`). The default doesn't apply while the base fee is 0: users of a chain
    /// without fees have no ether.
    public var minTip = Self.defaultMinTip
    private static let defaultMinTip: UInt256 = 1
    /// How long a queued transaction stays (go-ethereum's `Lifetime`).
    public var queuedLifetime = Duration.seconds(3 * 3600)
    /// How long a ready transaction stays while it, or an earlier one of its sender, doesn't pay the base fee.
    public var blockedLifetime = Duration.seconds(600)

    /// The limits for transactions whose senders' accounts aren't known.
    package var unchecked = UncheckedLimits()

    /// Whether untrusted users can reach the pool. If not, the rules for delegated accounts and the wire protocol's
    /// size limit don't apply.
    package private(set) var isPublic: Bool = true

    /// Whether the sidecars of final blocks stay in memory for clients, on a chain that has no real consensus client to serve them.
    package var retainsBlobs: Bool = false

    public init() {}

    /// The limits of a development chain, which only bound its memory.
    package static var development: PoolLimits {
        let count = 1_000_000
        var limits = PoolLimits(accountSlots: count, globalSlots: count, accountQueue: count, globalQueue: count)
        limits.isPublic = false
        limits.retainsBlobs = true
        limits.maxBytes = 1 << 30
        limits.maxBytesPerSender = limits.maxBytes
        limits.maxBlobBytes = limits.maxBytes
        limits.maxBlobTransactionsPerSender = count
        limits.minTip = .zero
        limits.priceBump = 0
        limits.blobPriceBump = 0
        limits.queuedLifetime = .seconds(10 * 365 * 86_400)
        limits.blockedLifetime = limits.queuedLifetime
        return limits
    }

    /// The maximum size of a transaction without its blobs, in bytes. Either limit fits into a block.
    var maxTransactionBytes: Int { isPublic ? EthLimits.maxPooledTransactionBytes : 4 << 20 }

    /// The minimum tip at a base fee, in wei.
    func minTip(baseFee: UInt256?) -> UInt256 { baseFee == .zero && minTip == Self.defaultMinTip ? .zero : minTip }

    /// Creates limits from the numbers that operators set, which have the same names in go-ethereum.
    ///
    /// - Parameters:
    ///   - accountSlots: the number of slots that a sender keeps in a full pool. `maxPerSender` is raised to match.
    ///   - globalSlots: the maximum number of transactions.
    ///   - accountQueue: the maximum number of queued transactions per sender. Nil for the default, or `accountSlots`
    ///     if that is more, because transactions may arrive in any order.
    ///   - globalQueue: the maximum number of queued transactions.
    public init(accountSlots: Int, globalSlots: Int, accountQueue: Int?, globalQueue: Int) {
        slotsPerSender = accountSlots
        maxCount = globalSlots
        maxQueuedPerSender = accountQueue ?? max(maxQueuedPerSender, accountSlots)
        maxQueued = max(globalQueue, maxQueuedPerSender)
        maxPerSender = max(maxPerSender, accountSlots, maxQueuedPerSender)
        // go-ethereum counts a transaction as one slot per 32 KiB.
        slotBytesPerSender = max(
            slotBytesPerSender, accountSlots.multipliedReportingOverflow(by: 32 << 10).partialValue)
    }
}

extension PoolLimits {
    /// Checks that a transaction raises the fees of the one with the same nonce by the price bump.
    func checkReplacement(of old: Transaction, by new: Transaction) throws(PoolError) {
        if !isPublic,
            (new.maxFeePerGas, new.maxPriorityFeePerGas, new.maxFeePerBlobGas ?? .zero) > (
                old.maxFeePerGas, old.maxPriorityFeePerGas, old.maxFeePerBlobGas ?? .zero
            )
        {
            return
        }
        let bump: UInt64 = old.type == .blob || new.type == .blob ? blobPriceBump : priceBump
        let minFee: UInt256 = Self.bumped(old.maxFeePerGas, by: bump)
        let minTip: UInt256 = Self.bumped(old.maxPriorityFeePerGas, by: bump)
        let minBlobFee: UInt256 = old.maxFeePerBlobGas.map { Self.bumped($0, by: bump) } ?? .zero
        guard new.maxFeePerGas >= minFee, new.maxPriorityFeePerGas >= minTip,
            new.maxFeePerBlobGas.map({ $0 >= minBlobFee }) ?? true
        else {
            throw .replacementUnderpriced(minFee: minFee, minTip: minTip, minBlobFee: minBlobFee)
        }
    }

    /// Returns the price raised by a percentage, and by at least one wei.
    private static func bumped(_ price: UInt256, by percent: UInt64) -> UInt256 {
        guard let product = price.multiplied(by: UInt256(100 + percent)),
            let raised = product.dividedBy(100)?.quotient
        else { return .max }
        return max(raised, price.adding(.one) ?? .max)
    }
}
