import StarlingBlocks
public import StarlingExecution
public import StarlingKeyValue
public import StarlingPrimitives
public import StarlingSansIO

/// The reason why a block was not imported.
public struct ImportError: Error, Hashable, Sendable {
    /// The reason for the failure.
    public indirect enum Reason: Error, Hashable, Sendable {
        /// The parent is not in the store.
        case unknownParent(Hash32)
        /// The header breaks a rule, or can't be verified now.
        case header(ConsensusError)
        /// Body, receipts or state don't match the header.
        case block(BlockRule)
        /// A transaction can't be executed.
        case execution(ExecutionError)
        /// The store failed.
        case storage(StorageError)
        /// The import would revert a finalized block.
        case finalized
        /// Too many requests from the consensus engine are pending.
        case queueFull
    }

    /// The party at fault, which determines whether the sender is penalized.
    public enum Cause: Hashable, Sendable {
        /// The block is invalid and will never be valid.
        case sender
        /// The block may be valid from this time on.
        case clock(Instant)
        /// This node lacks data, or can't execute the block.
        case local
    }

    /// The number of the block; 0 if only its hash is known.
    public var number: UInt64
    /// The hash of the block.
    public var hash: Hash32
    /// The reason for the failure.
    public var reason: Reason

    public init(number: UInt64, hash: Hash32, reason: Reason) {
        self.number = number
        self.hash = hash
        self.reason = reason
    }

    /// Whether `ChainPort.judge` has refused a block that may be valid, because it is too large to relay or too slow to check.
    /// Vote for it only if a quorum has already done so, since it may be final.
    public var exceedsVotingLimits: Bool { reason == .tooLargeToVote || reason == .tooSlowToVote }

    /// Whether the same block may be imported at any later time: the store has failed, or the time limit has run out.
    package var isTransient: Bool { if case .storage = reason { true } else { reason == .tooSlowToImport } }

    /// The party at fault.
    public var cause: Cause {
        switch reason {
        case .unknownParent, .storage, .finalized, .queueFull: .local
        case .block: .sender
        case .header(.brokenRule): .sender
        case .header(.futureBlock(let until)): .clock(until)
        case .header(.unknownAncestor), .header(.untrusted), .header(.missingRules), .header(.storage): .local
        case .execution(let error): error.isLocal ? .local : .sender
        }
    }
}

extension ImportError.Reason {
    package static let tooLargeToVote: Self = .execution(
        .refused(
            "a proposal may have at most \(BlockLimits.maxProposedTransactionBytes >> 20) MiB of transactions, and "
                + "\(BlockLimits.maxProposedHeaderBytes >> 10) KiB besides them"))
    package static let tooSlowToVote: Self = .execution(.refused("checking the proposal exceeded the time limit"))
    package static let tooSlowToImport: Self = .execution(.executorFailed("its execution exceeded the time limit"))
}

extension ExecutionError {
    /// Whether the failure is specific to this node, and so doesn't show that the block is invalid.
    var isLocal: Bool {
        switch self {
        case .inTransaction(_, let error): error.isLocal
        // An external plugin's result is no evidence against a peer.
        case .refused, .executorFailed, .systemContract: true
        case .contractCall, .contractCreation, .unsupportedType, .unsupportedFork, .stateNotKept, .state,
            .malformedState, .storage, .identity, .notExecuting:
            true
        case .invalidTransaction, .nonceTooLow, .nonceTooHigh, .nonceExhausted, .insufficientFunds,
            .maxFeeBelowBaseFee, .maxFeeBelowBlobBaseFee, .blockGasLimitReached, .senderHasCode, .balanceOverflow:
            false
        }
    }
}

extension ImportError: CustomStringConvertible {
    /// One sentence for the user.
    public var description: String { "block \(number) (\(hash)): \(why)" }

    private var why: String {
        switch reason {
        case .unknownParent(let hash): "the parent \(hash) is unknown"
        case .header(let error): "\(error)"
        case .block(let rule): "broken rule: \(rule.rawValue)"
        case .execution(let error): "\(error)"
        case .storage(let error): "\(error)"
        case .finalized: "it would revert a finalized block"
        case .queueFull: "too many requests from the consensus engine are queued"
        }
    }
}
