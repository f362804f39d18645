public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
public import StarlingStorage
public import StarlingTrie

/// The reason why a transaction or a block can't be executed.
public indirect enum ExecutionError: Error, Hashable, Sendable {
    /// The transaction breaks a rule that doesn't depend on the state.
    case invalidTransaction(ChainError)
    /// The nonce is below the account's: this transaction or another one with the nonce was already executed.
    case nonceTooLow(expected: UInt64, found: UInt64)
    /// The nonce is above the account's: earlier transactions of the sender are missing.
    case nonceTooHigh(expected: UInt64, found: UInt64)
    /// The sender's nonce has reached its maximum (EIP-2681).
    case nonceExhausted
    /// The balance doesn't cover the value and the maximum cost of the gas, in wei.
    case insufficientFunds(required: UInt256, balance: UInt256)
    /// The maximum fee is below the block's base fee, in wei per unit of gas.
    case maxFeeBelowBaseFee(maxFee: UInt256, baseFee: UInt256)
    /// The maximum fee for blobs is below the block's, in wei per unit of blob gas.
    case maxFeeBelowBlobBaseFee(maxFee: UInt256, blobBaseFee: UInt256)
    /// The gas limit exceeds the gas that is left in the block.
    case blockGasLimitReached(required: UInt64, available: UInt64)
    /// The sender has code, so it can't send transactions (EIP-3607).
    case senderHasCode(Address)
    /// A balance would need more than 256 bits.
    case balanceOverflow(Address)
    /// The recipient has code, or is a precompile, and the executor has no EVM.
    case contractCall(Address)
    /// The transaction creates a contract, and the executor has no EVM.
    case contractCreation
    /// The transaction has blobs (EIP-4844) or sets code (EIP-7702), and the executor has no EVM.
    case unsupportedType(TransactionType)
    /// The executor doesn't support this fork.
    case unsupportedFork(Fork)
    /// A required system contract is missing or failed, or the deposit contract emitted a malformed log.
    case systemContract(Address)
    /// The executor refuses the transaction for a reason of its own.
    case refused(String)
    /// The executor itself has failed, so nothing is known about the transaction.
    case executorFailed(String)
    /// The transaction at this index in the block failed.
    case inTransaction(index: Int, ExecutionError)
    /// The state after this block was pruned, or never stored.
    case stateNotKept(Hash32)
    /// The state can't be read, because a node of its trie is missing or damaged.
    case state(TrieError)
    /// A storage slot of this account can't be decoded, or its code is missing.
    case malformedState(Address)
    /// The store failed.
    case storage(StorageError)
    /// The store belongs to another chain.
    case identity(ChainIdentityError)
    /// This node keeps the chain without executing it.
    case notExecuting
}

extension ExecutionError: CustomStringConvertible {
    /// One sentence for the user.
    public var description: String {
        switch self {
        case .invalidTransaction(let error): "invalid transaction: \(error)"
        case .nonceTooLow(let expected, let found):
            "nonce too low: the account is at \(expected), the transaction has \(found)"
        case .nonceTooHigh(let expected, let found):
            "nonce too high: the account is at \(expected), the transaction has \(found)"
        case .nonceExhausted: "the account's nonce has reached its maximum"
        case .insufficientFunds(let required, let balance):
            "insufficient funds: value and gas need \(required) wei, the account has \(balance)"
        case .maxFeeBelowBaseFee(let maxFee, let baseFee):
            "max fee per gas of \(maxFee) wei is below the block's base fee of \(baseFee)"
        case .maxFeeBelowBlobBaseFee(let maxFee, let blobBaseFee):
            "max fee per blob gas of \(maxFee) wei is below the block's blob base fee of \(blobBaseFee)"
        case .blockGasLimitReached(let required, let available):
            "gas limit reached: the transaction needs up to \(required), the block has \(available) left"
        case .senderHasCode(let address): "sender \(address) is a contract"
        case .balanceOverflow(let address): "the balance of \(address) would exceed 256 bits"
        case .contractCall(let address):
            "\(address) is a contract: \(Self.noEVM)"
        case .contractCreation: "the transaction has no recipient: \(Self.noEVM)"
        case .unsupportedType(let type): "transactions of type \(type.rawValue) are not supported: \(Self.noEVM)"
        case .unsupportedFork(let fork):
            "can't execute blocks of the \(fork) fork: from Amsterdam on, the executor must be an unwrapped EVMExecutor"
        case .systemContract(let address): "the system contract \(address) is missing or failed"
        case .refused(let why): "the executor refuses the transaction: \(why)"
        case .executorFailed(let why): "\(why)"
        case .inTransaction(let index, let error): "transaction \(index): \(error)"
        case .stateNotKept(let block): "the state at block \(block) isn't stored"
        case .state(let error): "the state is not available: \(error)"
        case .malformedState(let address): "the state of account \(address) is damaged"
        case .storage(let error): "\(error)"
        case .identity(let error): "\(error)"
        case .notExecuting: "this node stores blocks without executing them, so it has no state"
        }
    }

    private static let noEVM = "this node has no EVM, so it refuses contract calls and contract creations"
}
