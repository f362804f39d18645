package import StarlingPrimitives

/// A top-level message call or contract creation.
package struct Message: Sendable {
    package var caller: Address
    /// The callee. nil creates a contract, whose address is derived from the caller's nonce before the transaction.
    package var recipient: Address?
    /// In wei. The caller's balance must cover it.
    package var value: UInt256
    /// The calldata, or the init code.
    package var input: [UInt8]
    /// The gas limit minus the intrinsic gas.
    package var gas: UInt64
    /// The state gas reservoir, separate from `gas` (EIP-8037); 0 before Amsterdam.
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

/// The result of a message. Its state changes are in the journal, unless it failed.
package struct Outcome: Sendable {
    package enum Ending: Hashable, Sendable {
        case returned
        /// The contract executed REVERT, and `output` is the revert data.
        case reverted
        case halted(Halt)
    }

    package var ending: Ending
    /// The return data; for a creation, the deployed code.
    package var output: [UInt8]
    package var gasLeft: UInt64
    /// State gas accounting (EIP-8037).
    package var stateGas = StateGas()
    /// The address of the new contract, even if its creation has failed.
    package var created: Address?

    package init(_ ending: Ending, output: [UInt8] = [], gasLeft: UInt64) {
        self.ending = ending
        self.output = output
        self.gasLeft = gasLeft
    }
}

/// The reason for an exceptional halt, which consumes all of the frame's gas.
package enum Halt: Error, Hashable, Sendable {
    case outOfGas
    case invalidInstruction(UInt8)
    /// The stack has fewer words than the instruction needs.
    case stackUnderflow(size: UInt16, required: UInt16)
    case stackOverflow
    case invalidJump
    /// A state change in a static call (EIP-214).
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
    /// A precompile rejected its input.
    case precompileFailed
}

/// The reason why a run was aborted. The message then has no result.
package enum Interruption: Error, Hashable, Sendable {
    /// A read from the `StateSource` failed. The source has the details.
    case stateUnavailable
    /// The result is no longer needed, or the run timed out.
    case cancelled
    /// A run that must stay cancellable has called MODEXP with operands so long that a single step would take seconds.
    case uninterruptible
}
