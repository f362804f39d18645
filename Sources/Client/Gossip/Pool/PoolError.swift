public import StarlingBlocks
public import StarlingExecution
public import StarlingPrimitives

/// Why the pool refuses a transaction. The descriptions begin with go-ethereum's words, because tools search for them.
public enum PoolError: Error, Hashable, Sendable {
    case alreadyKnown
    case nonceTooLow(next: UInt64, found: UInt64)
    /// The balance doesn't cover the transaction and the sender's other ready ones, which cost `earlier`. In wei.
    case insufficientFunds(balance: UInt256, cost: UInt256, earlier: UInt256)
    /// The pool has another transaction with this nonce. To replace it, both fees must be at least these. In wei.
    case replacementUnderpriced(minFee: UInt256, minTip: UInt256, minBlobFee: UInt256 = .zero)
    /// The maximum fee per unit of blob gas must be at least this. In wei.
    case blobsUnderpriced(minFee: UInt256)
    /// The sender is a delegated account (EIP-7702), so it may pool only the transaction with its next nonce.
    case delegatedSender
    /// The transaction has an authorization (EIP-7702) for an account with several pooled transactions.
    case authorityReserved
    /// The tip is below the pool's minimum, or the pool is full of transactions that pay more. The tips of the sender's
    /// earlier transactions count as well, because it can't be included before them. In wei.
    case underpriced(minTip: UInt256)
    /// The transaction isn't executable yet, and the remaining capacity is reserved for executable ones.
    case futureReplacesPending
    /// The pool is full, and the transaction can't be included now: it or an earlier one of its sender doesn't pay the
    /// base fee.
    case blockedWhenFull(baseFee: UInt256)
    /// The pool is full, and the sender already has its share of slots.
    case senderShareReached(slots: Int)
    /// The pool is full: too many transactions would have to be evicted for this one, or too many are parked.
    case poolFull
    /// Too many transactions wait for validation. It may be sent again.
    case queueFull
    case senderLimitReached(limit: Int)
    case gasLimitAboveBlock(limit: UInt64)
    /// The maximum size of a transaction, in bytes.
    case oversized(limit: Int)
    /// A blob transaction came without its blobs, or nothing checks blobs here.
    case blobsUnverified(String)
    /// A blob doesn't match its KZG commitment.
    case falseBlobs
    /// The blobs match their commitments, but a KZG proof is invalid.
    case falseProofs
    /// The transaction breaks a consensus rule of the next block. It may be valid at another fork or with another
    /// sidecar; `isInvalid` and `isTemporary` tell these cases apart.
    case invalid(ChainError)
    /// This node's executor can't execute it, for instance because it has no EVM.
    case notExecutable(ExecutionError)

    /// The sender isn't on this node's allowlist. The text is Besu's.
    package static let senderNotAllowed: PoolError = .notExecutable(
        .refused("Sender account not authorized to send transactions"))

    /// Whether no honest node would relay the transaction.
    public var isInvalid: Bool {
        switch self {
        // The type may be enabled at the peer's fork, and the same transaction may exist with a valid sidecar.
        case .invalid(.notEnabled), .invalid(.invalidSidecar): false
        // These rules change at hard forks, and the peer may be on the other side of one.
        case .invalid(let error): !error.dependsOnFork
        case .alreadyKnown, .nonceTooLow, .insufficientFunds, .replacementUnderpriced, .underpriced,
            .futureReplacesPending, .blockedWhenFull, .senderShareReached, .poolFull, .queueFull, .senderLimitReached,
            .gasLimitAboveBlock, .oversized, .blobsUnderpriced, .delegatedSender, .authorityReserved, .blobsUnverified,
            .falseBlobs, .falseProofs, .notExecutable:
            false
        }
    }

    /// Whether the error concerns this copy or this attempt only, so that another peer's copy may be accepted at once.
    var allowsOtherCopy: Bool {
        switch self {
        case .alreadyKnown, .queueFull, .blobsUnverified, .falseBlobs, .falseProofs, .invalid(.invalidSidecar): true
        default: false
        }
    }

    /// Whether the transaction may be accepted later on the same chain: when there is capacity, its sender is funded, a
    /// fork activates or a plugin responds again.
    package var isTemporary: Bool {
        switch self {
        case .insufficientFunds, .replacementUnderpriced, .delegatedSender, .authorityReserved, .underpriced,
            .futureReplacesPending, .blockedWhenFull, .senderShareReached, .poolFull, .queueFull, .senderLimitReached,
            .gasLimitAboveBlock, .blobsUnverified, .invalid(.notEnabled), .notExecutable(.executorFailed),
            .notExecutable(.stateNotKept), .notExecutable(.state), .notExecutable(.malformedState),
            .notExecutable(.storage):
            true
        case .alreadyKnown, .nonceTooLow, .blobsUnderpriced, .oversized, .falseBlobs, .falseProofs, .invalid,
            .notExecutable:
            false
        }
    }

    /// Whether the sender's account rules the transaction out, independent of the rest of the pool: no pool at the same
    /// head accepts it. A pool at another head may, so a single such transaction is no offence.
    public var isUnpayable: Bool {
        switch self {
        case .nonceTooLow: true
        case .insufficientFunds(_, _, let earlier): earlier.isZero
        case .alreadyKnown, .replacementUnderpriced, .underpriced, .futureReplacesPending, .blockedWhenFull,
            .senderShareReached, .poolFull, .queueFull, .senderLimitReached, .gasLimitAboveBlock, .oversized,
            .blobsUnderpriced, .delegatedSender, .authorityReserved, .blobsUnverified, .falseBlobs, .falseProofs,
            .invalid,
            .notExecutable:
            false
        }
    }
}

extension ChainError {
    /// Whether a transaction with this error may be valid at another fork.
    var dependsOnFork: Bool {
        switch self {
        case .intrinsicGasTooLow, .floorDataGasTooLow, .gasLimitAboveCap, .initCodeTooLarge, .invalidBlobHashes: true
        default: false
        }
    }
}

extension PoolError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .alreadyKnown: "already known"
        case .nonceTooLow(let next, let found): "nonce too low: next nonce \(next), tx nonce \(found)"
        case .insufficientFunds(let balance, let cost, let earlier):
            "insufficient funds for gas * price + value: balance \(balance), tx cost \(cost)"
                + (earlier.isZero ? "" : ", queued cost \(earlier)")
        case .replacementUnderpriced(let minFee, let minTip, let minBlobFee):
            "replacement transaction underpriced: needs maxFeePerGas \(minFee), maxPriorityFeePerGas \(minTip)"
                + (minBlobFee.isZero ? "" : ", maxFeePerBlobGas \(minBlobFee)")
        case .blobsUnderpriced(let minFee): "transaction underpriced: needs maxFeePerBlobGas \(minFee)"
        case .delegatedSender: "in-flight transaction limit reached for delegated accounts"
        case .authorityReserved: "authority already reserved: an account whose code is set has other transactions"
        case .underpriced(let minTip):
            "transaction underpriced: tip needed \(minTip), which the sender's earlier transactions must also pay"
        case .futureReplacesPending: "future transaction tries to replace pending"
        case .blockedWhenFull(let baseFee):
            "transaction underpriced: the pool is full, and this or an earlier "
                + "transaction of the sender doesn't pay the base fee of \(baseFee)"
        case .senderShareReached(let slots):
            "account limit exceeded: the pool is full, and the sender has its share of \(slots) transactions"
        case .poolFull: "txpool is full: the node has no capacity to keep this transaction, try again later"
        case .queueFull: "txpool is full: too many transactions wait for validation, try again"
        case .senderLimitReached(let limit): "account limit exceeded: at most \(limit) transactions"
        case .gasLimitAboveBlock(let limit): "exceeds block gas limit: \(limit)"
        case .oversized(let limit): "oversized data: transaction size limit \(limit)"
        case .blobsUnverified(let why): "the blobs can't be verified: \(why)"
        case .falseBlobs: "invalid blob sidecar: a blob doesn't match its commitment"
        case .falseProofs: "invalid blob sidecar: a proof is wrong"
        case .invalid(let error): Self.text(error)
        case .notExecutable(.unsupportedType(.blob)):
            "transaction type not supported: blocks of this chain never include blob transactions"
        case .notExecutable(.refused(let why)) where self == .senderNotAllowed: why
        case .notExecutable(let error): "\(error)"
        }
    }

    private static func text(_ error: ChainError) -> String {
        switch error {
        case .invalidSignature: "invalid sender: invalid signature"
        case .notEnabled(let type): "transaction type not supported: type \(type) rejected, fork not yet active"
        case .wrongChainID(let expected, let found): "invalid chain id for signer: have \(found) want \(expected)"
        case .nonceTooLarge: "nonce has max value"
        case .intrinsicGasTooLow(let required): "intrinsic gas too low: needed \(required)"
        case .floorDataGasTooLow(let required): "insufficient gas for floor data gas cost: needed \(required)"
        case .gasLimitAboveCap: "transaction gas limit too high"
        case .initCodeTooLarge(let limit): "max initcode size exceeded: limit \(limit)"
        case .tipAboveMaxFee: "max priority fee per gas higher than max fee per gas"
        case .gasCostOverflow: "insufficient funds for gas * price + value: cost exceeds 256 bits"
        case .invalidBlobHashes: "invalid blob hashes"
        case .noAuthorizations: "EIP-7702 transaction with empty auth list"
        case .invalidSidecar:
            "invalid blob sidecar: each blob needs its commitment and, from the fork Osaka on, 128 cell proofs in a sidecar"
                + " of version 1 (EIP-7594); before that, one proof in a sidecar of version 0 (EIP-4844)"
        case .gasLimitOutOfBounds, .gasUsedAboveLimit, .wrongBaseFee: "invalid transaction: \(error)"
        }
    }
}
