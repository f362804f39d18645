import StarlingBlocks
import StarlingEthWire
import StarlingPrimitives

/// The fields of a transaction that decide whether a pool or a block can take it.
struct TransactionSummary: Sendable {
    /// Hash, type and size, without blobs.
    let announcement: TransactionAnnouncements.Entry
    let blobBytes: Int
    let nonce: UInt64
    let gasLimit: UInt64
    /// In wei, like the other prices.
    let maxFee: UInt256
    let maxTip: UInt256
    let maxBlobFee: UInt256
    let cost: UInt256

    init(_ pooled: PooledTransaction) {
        let transaction: Transaction = pooled.transaction
        announcement = TransactionAnnouncements.Entry(transaction)
        (blobBytes, nonce, gasLimit) = (pooled.size - transaction.size, transaction.nonce, transaction.gasLimit)
        (maxFee, maxTip) = (transaction.maxFeePerGas, transaction.maxPriorityFeePerGas)
        (maxBlobFee, cost) = (transaction.maxFeePerBlobGas ?? .max, transaction.maxCost ?? .max)
    }

    var hash: Hash32 { announcement.hash }
    var bytes: Int { Int(announcement.size) }

    /// The effective tip in the next block; zero if the transaction doesn't pay the base fee.
    func tip(at head: PoolHead) -> UInt256 { min(maxTip, maxFee.subtracting(head.baseFee ?? .zero) ?? .zero) }

    /// Returns what keeps the transaction out of the next block, apart from its nonce.
    ///
    /// - Parameter balance: what the sender has left after its earlier transactions.
    func obstacle(at head: PoolHead, balance: UInt256) -> Obstacle? {
        if cost > balance { return .insufficientFunds(balance: balance, cost: cost) }
        if gasLimit > head.gasLimit { return .rejected(.gasLimitAboveBlock(limit: head.gasLimit)) }
        if let fee = head.baseFee, maxFee < fee { return .belowBaseFee(fee, maxFee: maxFee) }
        if let fee = head.blobBaseFee, maxBlobFee < fee { return .belowBlobBaseFee(fee, maxFee: maxBlobFee) }
        return nil
    }
}

/// The reason why a transaction can't be in the next block.
enum Obstacle: Hashable, Sendable, CustomStringConvertible {
    case nonceGap(missing: UInt64)
    case insufficientFunds(balance: UInt256, cost: UInt256)
    case belowBaseFee(UInt256, maxFee: UInt256)
    case belowBlobBaseFee(UInt256, maxFee: UInt256)
    case cellProofsBeforeOsaka
    case rejected(PoolError)

    /// Whether the obstacle can disappear without any action by the sender.
    var isTransient: Bool {
        switch self {
        case .belowBaseFee, .belowBlobBaseFee, .cellProofsBeforeOsaka: true
        case .nonceGap, .insufficientFunds, .rejected: false
        }
    }

    var description: String {
        switch self {
        case .nonceGap(let missing): "nonce gap: the sender's transaction with nonce \(missing) is missing"
        case .insufficientFunds(let balance, let cost):
            "insufficient funds: it may cost \(cost) wei, and the sender has \(balance) left"
        case .belowBaseFee(let fee, let maxFee): "maxFeePerGas \(maxFee) is below the base fee of \(fee) wei"
        case .belowBlobBaseFee(let fee, let maxFee):
            "maxFeePerBlobGas \(maxFee) is below the blob base fee of \(fee) wei"
        case .cellProofsBeforeOsaka:
            "its blobs have cell proofs (EIP-7594), which the Engine API carries only from Osaka on; "
                + "send it with one proof per blob, or activate Osaka"
        case .rejected(let error): "\(error)"
        }
    }
}
