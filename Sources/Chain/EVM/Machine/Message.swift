package import Primitives

/// A call of a contract, or the creation of one, from outside the EVM.
package struct Message: Sendable {
    package var caller: Address
    /// The called account; nil creates a contract, whose address follows from the caller's nonce before the transaction.
    package var recipient: Address?
    /// In wei. The caller has it.
    package var value: UInt256
    /// The input of the call, or the code that creates the contract.
    package var input: [UInt8]
    /// The gas that the message may use: the limit without the intrinsic gas.
    package var gas: UInt64
    /// The gas for growth of the state, apart from `gas` (EIP-8037); 0 before Amsterdam.
    package var stateGas: UInt64 = 0

    package init(
        from caller: Address, to recipient: Address?, value: UInt256 = .zero, input: [UInt8] = [], gas: UInt64
    ) {
        self.caller = caller
        self.recipient = recipient
        self.value = value
        self.input = input
        self.gas = gas
    }
}

/// How a message has ended. Its changes are in the journal, unless it has failed.
package struct Outcome: Sendable {
    package enum Ending: Hashable, Sendable {
        case returned
        /// The contract has undone its changes, and `output` says why.
        case reverted
        case halted(Halt)
    }

    package var ending: Ending
    /// What was returned; for a creation, the code of the new contract.
    package var output: [UInt8]
    package var gasLeft: UInt64
    /// The gas for growth of the state (EIP-8037).
    package var stateGas = StateGas()
    /// The address of the new contract, even if its creation has failed.
    package var created: Address?

    package init(_ ending: Ending, output: [UInt8] = [], gasLeft: UInt64, created: Address? = nil) {
        self.ending = ending
        self.output = output
        self.gasLeft = gasLeft
        self.created = created
    }
}

/// Why the execution of a contract was aborted. All of its gas is gone then.
package enum Halt: Error, Hashable, Sendable {
    case outOfGas
    case invalidInstruction(UInt8)
    /// The stack has fewer words than the instruction needs.
    case stackUnderflow(size: UInt16, required: UInt16)
    case stackOverflow
    case invalidJump
    /// An instruction that changes the state, in a call that mustn't (EIP-214).
    case writeProtection
    /// RETURNDATACOPY beyond the end (EIP-211).
    case returnDataOutOfBounds
    case callDepth
    case insufficientBalance
    /// There is a contract at the address already.
    case addressCollision
    case nonceOverflow
    case maxCodeSize
    case maxInitCodeSize
    /// Code that begins with 0xef (EIP-3541).
    case invalidCode
    /// Too little gas is left to store the code of a new contract.
    case codeStorageOutOfGas
    /// A precompiled contract rejects its input.
    case precompileFailed
}

/// Why a run was given up. Nothing is known about the message then.
package enum Interruption: Error, Hashable, Sendable {
    /// The source of the state has failed; it knows why.
    case stateUnavailable
    /// Nobody waits for the result any more, or it has taken too long.
    case cancelled
    /// A run that must stay cancellable has called MODEXP with operands so long that a single step would take seconds.
    case uninterruptible
}
