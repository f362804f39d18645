import Chain
package import Execution
import Primitives
package import StarlingJSONRPC

/// How much a call may take of the node's own EVM.
package struct CallLimits: Sendable {
    /// Maximum gas of a call; 0 for no limit.
    package let gasCap: UInt64
    /// Maximum time of a call; zero for no limit.
    package let time: Duration
    /// Maximum size of a call's result in bytes.
    package let maxResponseBytes: Int
    /// A more expensive precompile ends the call with an error.
    var maxPrecompileGas: UInt64 = .max
    /// Whether nobody waits for the result any more.
    private let isAbandoned: @Sendable () -> Bool
    private let start = ContinuousClock.now

    /// The gas of a block for which its traces may have `maxResponseBytes`.
    private static let gasPerResponse: UInt64 = 25_000_000

    init(_ options: RPCOptions, isAbandoned: @escaping @Sendable () -> Bool) {
        (gasCap, time, self.isAbandoned) = (options.gasCap, options.callTime, isAbandoned)
        maxResponseBytes = options.maxResponseBytes
    }

    private init(_ limits: CallLimits, time: Duration) {
        (gasCap, self.time, isAbandoned) = (limits.gasCap, time, limits.isAbandoned)
        maxResponseBytes = limits.maxResponseBytes
    }

    /// The same limits for a call that begins now, perhaps with a time of its own.
    package func renewed(time: Duration? = nil) -> CallLimits { CallLimits(self, time: time ?? self.time) }

    /// The gas limit of a call: what the client wants, up to `gasCap`.
    package func gasLimit(of call: CallRequest) -> UInt64 {
        // go-ethereum's default without a cap.
        gasCap == 0 ? call.gas ?? .max / 2 : min(call.gas ?? gasCap, gasCap)
    }

    /// The maximum size of the traces of a stored block. With the default options, that is a byte per gas.
    package func maxTraceBytes(ofBlockWithGas gasUsed: UInt64) -> Int {
        let shares = (min(gasUsed, BlockLimits.referenceGasLimit) + Self.gasPerResponse - 1) / Self.gasPerResponse
        let (bytes, overflow) = maxResponseBytes.multipliedReportingOverflow(by: max(1, Int(shares)))
        return overflow ? .max : bytes
    }

    private var isLate: Bool { time > .zero && start.duration(to: .now) > time }

    /// Whether `check` would throw.
    var isOver: Bool { isAbandoned() || isLate }

    /// Runs `body` with an executor whose system calls end at the deadline.
    ///
    /// - Parameter failure: converts the errors that the limits haven't caused.
    package func runSystemCalls<Value>(
        _ body: (EVMExecutor) throws(ExecutionError) -> Value, failure: (ExecutionError) -> RPCError
    ) throws(RPCError) -> Value {
        try check()
        var executor: EVMExecutor = EVMExecutor()
        executor.isSystemCallCancelled = { isOver }
        do throws(ExecutionError) {
            return try body(executor)
        } catch {
            try check()
            throw failure(error)
        }
    }

    /// Throws if the time is over, or if nobody waits any more.
    package func check() throws(RPCError) {
        if isAbandoned() { throw .stopping }
        if isLate { throw .failed("execution aborted (timeout = \(time.goText))") }
    }

    /// Runs `body`, which ends when the function that it gets returns true.
    ///
    /// - Parameter budget: the tracer's. Exceeding it also ends the run with an error.
    func run<Value>(
        within budget: TraceBudget?, _ body: (_ isOver: @escaping () -> Bool) throws(ExecutionError) -> Value
    ) throws(CallFailure) -> Value {
        do throws(RPCError) { try check() } catch { throw .failed(error) }
        let result: Result<Value, ExecutionError> = Result { () throws(ExecutionError) in
            try body { budget?.isExhausted == true || isOver }
        }
        do throws(RPCError) { try budget?.check() } catch { throw .failed(error) }
        switch result {
        case .success(let value): return value
        case .failure(let failure):
            do throws(RPCError) { try check() } catch { throw .failed(error) }
            throw CallFailure(failure)
        }
    }
}

extension CallFailure {
    /// An error of the executor, which the checks before haven't foreseen.
    package init(_ error: ExecutionError) {
        self =
            switch error {
            case .state, .storage, .identity, .malformedState, .notExecuting, .executorFailed, .stateNotKept:
                .failed(.internalError(error.description))
            default: .refused(.other(error.description))
            }
    }
}

extension Duration {
    /// As Go writes it: `5s`, `1.5s`, `250ms`.
    var goText: String {
        let milliseconds = components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000
        guard milliseconds >= 1000 else { return "\(milliseconds)ms" }
        let text = "\(Double(milliseconds) / 1000)"
        return (text.hasSuffix(".0") ? String(text.dropLast(2)) : text) + "s"
    }
}
