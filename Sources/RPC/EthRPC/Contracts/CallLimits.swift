import StarlingBlocks
package import StarlingExecution
package import StarlingJSONRPC

/// The resource limits of a call on the built-in EVM.
package struct CallLimits: Sendable {
    /// Maximum gas of a call; 0 for no limit.
    package let gasCap: UInt64
    /// Maximum time of a call; zero for no limit.
    package let time: Duration
    /// Maximum size of a call's result in bytes.
    package let maxResponseBytes: Int
    /// The maximum gas of a precompile call. A more expensive one aborts the call with an error.
    var maxPrecompileGas: UInt64 = .max
    /// Returns whether the result is no longer needed, for example because the client has disconnected.
    private let isAbandoned: @Sendable () -> Bool
    private let start = ContinuousClock.now

    /// The amount of a block's gas for which its traces may take `maxResponseBytes`; see `maxTraceBytes`.
    private static let gasPerResponse: UInt64 = 25_000_000

    init(_ options: RPCOptions, isAbandoned: @escaping @Sendable () -> Bool) {
        (gasCap, time, self.isAbandoned) = (options.gasCap, options.callTime, isAbandoned)
        maxResponseBytes = options.maxResponseBytes
    }

    private init(_ limits: CallLimits, time: Duration) {
        (gasCap, self.time, isAbandoned) = (limits.gasCap, time, limits.isAbandoned)
        maxResponseBytes = limits.maxResponseBytes
    }

    /// Returns the same limits with a restarted clock, and with another time limit if `time` is given.
    package func renewed(time: Duration? = nil) -> CallLimits { CallLimits(self, time: time ?? self.time) }

    /// The gas limit of a call: the requested gas, capped at `gasCap`.
    package func gasLimit(of call: CallRequest) -> UInt64 {
        // go-ethereum's default without a cap.
        gasCap == 0 ? call.gas ?? .max / 2 : min(call.gas ?? gasCap, gasCap)
    }

    /// The gas cap, if it determines `gasLimit(of:)`.
    package func cap(of call: CallRequest) -> GasCap? { GasCap(gasCap, wanted: call.gas ?? .max) }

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

    /// Throws if the call has timed out or has been abandoned.
    package func check() throws(RPCError) {
        if isAbandoned() { throw .stopping }
        if isLate { throw .failed("execution aborted (timeout = \(time.goText))") }
    }

    /// Runs `body`, which must stop when its `isOver` argument returns true.
    ///
    /// - Parameter budget: the tracer's memory budget. Exceeding it also ends the run with an error.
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
    /// Classifies an executor error that `CallSite.checked` didn't anticipate.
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
    /// The duration in Go's format: `5s`, `1.5s`, `250ms`.
    var goText: String {
        let milliseconds = components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000
        guard milliseconds >= 1000 else { return "\(milliseconds)ms" }
        let text = "\(Double(milliseconds) / 1000)"
        return (text.hasSuffix(".0") ? String(text.dropLast(2)) : text) + "s"
    }
}
