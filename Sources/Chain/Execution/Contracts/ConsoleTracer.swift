package import StarlingBlocks
package import StarlingEVM
import StarlingPrimitives

/// The calls of one transaction to Hardhat's `console.log`, including those in frames that reverted.
package struct ConsoleCalls: Sendable {
    /// The ABI-encoded input of each call.
    package fileprivate(set) var inputs: [[UInt8]] = []
    /// The number of calls that exceeded the size limit.
    package fileprivate(set) var droppedCount: Int = 0

    package init() {}
}

/// Collects `ConsoleCalls`. Their recipient has no code, so they cost the same gas as on any other chain.
package final class ConsoleTracer: Tracer {
    /// The text "console.log" as an address.
    private static let address: Address? = Address(hex: "000000000000000000636f6e736f6c652e6c6f67")

    package private(set) var calls: ConsoleCalls = .init()
    private var remainingBytes: Int = 1 << 20
    package let watchesSteps: Bool = false

    package init() {}

    /// The options of an execution with this tracer.
    package var options: EVMExecutor.Options {
        var options = EVMExecutor.Options()
        options.tracer = self
        return options
    }

    package func entered(_ frame: TracedFrame) {
        guard frame.to == Self.address, frame.input.count >= 4 else { return }
        let size = 64 + frame.input.count
        guard size <= remainingBytes else { return calls.droppedCount += 1 }
        remainingBytes -= size
        calls.inputs.append([UInt8](frame.input))
    }

    package func step(_ step: TracedStep) {}
    package func stepped(cost: StepCost, halt: Halt?) {}
    package func left(_ outcome: Outcome, gasUsed: UInt64) {}
    package func logged(_ log: Log) {}
}
