package import StarlingBlocks
package import StarlingPrimitives

/// Observes an execution: each call, and optionally each opcode.
package protocol Tracer: AnyObject {
    /// Whether `step` and `stepped` are called. This makes execution several times slower.
    var watchesSteps: Bool { get }

    /// Called before each opcode.
    func step(_ step: TracedStep)
    /// Called once the last opcode's cost is known: after it runs, or before `entered` for a call or creation.
    ///
    /// - Parameters:
    ///   - cost: zero if the opcode has halted.
    ///   - halt: the exceptional halt, if any. No further opcode of this frame follows.
    func stepped(cost: StepCost, halt: Halt?)
    /// Called when a call, a creation or the transfer of a SELFDESTRUCT starts. `left` follows when it completes.
    func entered(_ frame: TracedFrame)
    /// - Parameter gasUsed: the gas that the frame has used.
    func left(_ outcome: Outcome, gasUsed: UInt64)
    func logged(_ log: Log)
}

/// The gas that an opcode has charged.
package struct StepCost {
    /// Includes the gas that a call forwards to its callee, but not the gas for a creation's init code.
    package var execution: UInt64 = 0
    /// The state gas (EIP-8037), whether the reservoir or execution gas has paid for it. Negative for a refund.
    package var state: Int64 = 0
}

/// A call frame, as reported to a tracer.
package struct TracedFrame {
    package enum Kind: String, Sendable {
        case call = "CALL"
        case callCode = "CALLCODE"
        case delegateCall = "DELEGATECALL"
        case staticCall = "STATICCALL"
        case create = "CREATE"
        case create2 = "CREATE2"
        case selfDestruct = "SELFDESTRUCT"
    }

    package var kind: Kind
    /// 0 for the top-level call.
    package var depth: Int
    package var from: Address
    /// The callee, the new contract, or the SELFDESTRUCT beneficiary.
    package var to: Address
    /// Valid only during `entered`. It isn't copied, because a call pays no gas for the size of its input.
    package var input: UnsafeRawBufferPointer
    package var gas: UInt64
    /// The state gas reservoir (EIP-8037).
    package var stateGas: UInt64 = 0
    package var value: UInt256
}

/// An instruction about to run. The pointers are valid during the call only.
package struct TracedStep {
    package var counter: Int
    package var instruction: UInt8
    /// The gas before the instruction.
    package var gas: UInt64
    /// The state gas reservoir before the instruction (EIP-8037).
    package var stateGas: UInt64
    /// 1 for the top-level call, as in go-ethereum.
    package var depth: Int
    package var refund: Int64
    /// The account whose storage is used.
    package var address: Address
    /// The top is last.
    package var stack: UnsafeBufferPointer<UInt256>
    package var memory: UnsafeRawBufferPointer
    package var returnData: UnsafeRawBufferPointer
    /// The state before the instruction. Reading it changes neither costs nor results.
    package var journal: Journal
}
