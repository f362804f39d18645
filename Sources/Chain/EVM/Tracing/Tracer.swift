package import Chain
package import Primitives

/// Watches a run: each call, and each instruction if it wants to.
package protocol Tracer: AnyObject {
    /// Whether `step` and `stepped` are called. A run takes several times as long then.
    var watchesSteps: Bool { get }

    /// Before each instruction.
    func step(_ step: TracedStep)
    /// Once it is known what the last instruction costs: after it, but for a call or creation before `entered`.
    ///
    /// - Parameters:
    ///   - cost: all that the instruction takes, with what it passes on in a call.
    ///   - halt: why it has failed; no instruction of this frame follows.
    func stepped(cost: UInt64, halt: Halt?)
    /// A call, a creation, or a SELFDESTRUCT with what it pays out. `left` follows when it is over.
    func entered(_ frame: TracedFrame)
    /// - Parameter gasUsed: the gas that the frame has used.
    func left(_ outcome: Outcome, gasUsed: UInt64)
    func logged(_ log: Log)
}

/// A call as a tracer sees it.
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
    /// 0 for the transaction's own call.
    package var depth: Int
    package var from: Address
    /// The called account, the new contract, or the heir.
    package var to: Address
    /// Valid only during `entered`. It isn't copied, because a call pays no gas for the size of its input.
    package var input: UnsafeRawBufferPointer
    package var gas: UInt64
    package var value: UInt256
}

/// An instruction about to run. The pointers are valid during the call only.
package struct TracedStep {
    package var counter: Int
    package var instruction: UInt8
    /// The gas before the instruction.
    package var gas: UInt64
    /// 1 for the transaction's own call, as go-ethereum counts.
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
