package import StarlingPrimitives
import Synchronization

/// A call that computes its whole result on one thread. It has no side effects, so it can be aborted and restarted.
package struct BlockingCall: Sendable {
    /// Returns the text of the result. `isOver` reports whether the caller has stopped waiting.
    package typealias Body =
        @Sendable (ChainReader, _ isOver: @escaping @Sendable () -> Bool) throws(RPCError) -> [UInt8]

    let work: Work
    /// The contract that is called; nil for other work.
    let contract: Address?
    /// Whether it is likely to end within `InlineBudget.allowance`.
    let isShort: Bool
    let body: Body
    /// Returns the same result from memory, without blocking; nil if it isn't cached. It is tried on the event loop.
    package var cached: (@Sendable (ChainReader) -> [UInt8]?)?
    /// Gives the result if `body` fails. It may ask the running node.
    var fallback: (@Sendable () async throws(RPCError) -> [UInt8])?

    package init(_ work: Work, contract: Address? = nil, isShort: Bool = false, _ body: @escaping Body) {
        self.isShort = isShort || work == .point
        (self.work, self.contract, self.body) = (work, contract, body)
    }

    /// The kind of work in a batch. Point reads count as lookups there, because a batch of short calls may be long.
    var batchWork: Work { work == .point ? .lookup : work }
}

extension RPCContext {
    /// How long a batch keeps a thread before other requests get their turn.
    private static let batchTurn: Duration = .milliseconds(5)

    /// Runs one call.
    func run(_ call: BlockingCall) async throws(RPCError) -> [UInt8] {
        if let result = runInline(call) { return try result.get() }
        do throws(RPCError) {
            return try await runOnWorker(call)
        } catch {
            guard let fallback = call.fallback else { throw error }
            return try await fallback()
        }
    }

    private func runOnWorker(_ call: BlockingCall) async throws(RPCError) -> [UInt8] {
        try await withState { () async throws(RPCError) in
            try await workers[call.work].run(for: caller, contract: call.contract) {
                [chain] (isOver) throws(RPCError) in
                try call.body(chain, isOver)
            }
        }
    }

    /// Tries a cached or short call on the current event loop. Returns nil if a worker thread must run it.
    private func runInline(_ call: BlockingCall) -> Result<[UInt8], RPCError>? {
        if let cached = call.cached, let text = workers.inlineBudget.run({ _ in cached(chain) }) {
            return .success(text)
        }
        guard call.isShort else { return nil }
        let result: Result<[UInt8], RPCError>? = workers.inlineBudget.run { deadline in
            Result { () throws(RPCError) in try call.body(chain) { .now > deadline } }
        }
        // Any error but a contract's revert, which has data, may be due to the tighter limits on the loop.
        if case .failure(let error)? = result, error.data == nil { return nil }
        return result
    }

    /// Runs calls of the same `batchWork` in order on one thread, until the turn is over or the results exceed `capacity` bytes.
    ///
    /// - Parameter isLong: whether the batch has already had a turn. Its lookups then run on the scan threads, which
    ///   have a lower priority.
    /// - Returns: the results of the leading calls; at least one.
    func run(_ calls: ArraySlice<BlockingCall>, capacity: Int, isLong: Bool) async -> [TimedResult] {
        guard let first = calls.first else { return [] }
        let (done, start): (TimedResults, ContinuousClock.Instant) = (TimedResults(), .now)
        let work: Work = isLong && first.batchWork == .lookup ? .scan : first.batchWork
        var refusal: RPCError?
        do throws(RPCError) {
            try await workers[work].run(for: caller, contract: first.contract) { [chain] isOver in
                // This is the rerun after a trial (see `CallQueue`), and the trial has produced results.
                guard done.all.withLock({ $0.isEmpty }) else { return }
                let chain: ChainReader = chain.pinningHead()
                let end: ContinuousClock.Instant = .now + Self.batchTurn
                var (capacity, last): (Int, ContinuousClock.Instant) = (capacity, start)
                for call in calls {
                    let result: TimedResult = TimedResult(
                        Result { () throws(RPCError) in try call.body(chain, isOver) }, since: last)
                    // Stop if a new block's state isn't available yet, so that later calls don't overtake this one.
                    if case .failure(let error) = result.result, error.isTransient || isOver() { return }
                    if case .failure = result.result, call.fallback != nil { return }
                    done.all.withLock { $0.append(result) }
                    capacity -= (try? result.result.get())?.count ?? 0
                    last = result.end
                    if capacity < 0 || last >= end { return }
                }
            }
        } catch {
            refusal = error
        }
        let results: [TimedResult] = done.all.withLock { $0 }
        if let refusal, results.count < calls.count { return results + [TimedResult(.failure(refusal), since: start)] }
        guard results.isEmpty else { return results }
        do throws(RPCError) {
            return [TimedResult(.success(try await run(first)), since: start)]
        } catch {
            return [TimedResult(.failure(error), since: start)]
        }
    }
}

/// The text of a call's result or its error, with the times for the metrics.
struct TimedResult: Sendable {
    let result: Result<[UInt8], RPCError>
    let start: ContinuousClock.Instant
    let end: ContinuousClock.Instant = .now

    init(_ result: Result<[UInt8], RPCError>, since start: ContinuousClock.Instant) {
        (self.result, self.start) = (result, start)
    }
}

/// The results so far, which survive if the worker's turn times out.
private final class TimedResults: Sendable {
    let all: Mutex<[TimedResult]> = Mutex([])
}
