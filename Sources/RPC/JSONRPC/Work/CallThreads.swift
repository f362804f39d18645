import NIOPosix
package import StarlingPrimitives
import Synchronization

/// The client that makes a call, and the memory that the call holds while it is queued.
package struct Caller: Sendable {
    /// The address that identifies the client: its IPv4 address, or its IPv6 /64 prefix.
    package var client: IPAddress
    /// The size of the request, in bytes.
    package var bytes: Int

    /// The approximate bytes that a call holds in addition to its request: its task and its queue entry.
    static let overhead = 4096

    package init(client: IPAddress = .unspecified, bytes: Int = 0) { (self.client, self.bytes) = (client, bytes) }
}

/// The time limit of a trial (see `CallQueue`).
private final class Trial: Sendable {
    private let end: ContinuousClock.Instant
    private let hasReportedEnd: Atomic<Bool> = Atomic(false)

    init(end: ContinuousClock.Instant) { self.end = end }

    /// Whether `isOver` has returned true to the call, so that its result may be incomplete.
    var wasCut: Bool { hasReportedEnd.load(ordering: .relaxed) }

    func isOver() -> Bool {
        if .now > end { hasReportedEnd.store(true, ordering: .relaxed) }
        return wasCut
    }
}

/// The worker thread pool for one kind of `Work`.
///
/// A call fails if the queue is full, when its time limit expires, and immediately when its client disconnects.
package final class CallThreads: Sendable {
    private typealias Ticket = CallQueue<Job>.Ticket

    private struct Job: Sendable {
        let deadline: ContinuousClock.Instant
        /// Runs the call. Returns false if it didn't finish during its trial.
        let run: @Sendable (_ isTrial: Bool) -> Bool
        let refuse: @Sendable (RPCError) -> Void
    }

    private struct State {
        var queue: CallQueue<Job>
        /// The queued and running calls, by ticket ID.
        var open: [UInt64: (ticket: Ticket, job: Job)] = [:]
        var nextID: UInt64 = 0
        /// Started with the first call.
        var pool: NIOThreadPool?
        var isWatching = false
        var isStopped = false

        mutating func startedPool() -> NIOThreadPool {
            if let pool { return pool }
            let pool = NIOThreadPool(numberOfThreads: queue.threads)
            pool.start()
            self.pool = pool
            return pool
        }
    }

    private let time: Duration
    private let trialTime: Duration
    private let isPolite: Bool
    private let state: Mutex<State>

    package init(_ share: WorkLimits.Share, maxWaitingBytes: Int) {
        time = share.time
        isPolite = share.isPolite
        trialTime = share.trialTime
        state = Mutex(State(queue: CallQueue(threads: share.threads, maxBytes: maxWaitingBytes)))
    }

    /// The deadline of a call that starts now.
    var deadline: ContinuousClock.Instant { .now + time }

    /// Runs `body` on a thread, and waits for its result.
    ///
    /// - Parameters:
    ///   - contract: the contract that is called, for the per-contract limit of `CallQueue`; nil for other work.
    ///   - heldBytes: the memory that the call holds in addition to its request.
    ///   - deadline: the call's existing deadline, if this continues earlier work.
    ///   - body: the work. `isOver` returns true once the result is no longer needed, or the trial has expired. After
    ///     an expired trial, `body` runs again from the start.
    package func run<Value: Sendable>(
        for caller: Caller, contract: Address? = nil, holding heldBytes: Int = 0,
        until deadline: ContinuousClock.Instant? = nil,
        _ body: @escaping @Sendable (_ isOver: @escaping @Sendable () -> Bool) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let result = FirstResult<Value>()
        let job = Job(deadline: deadline ?? self.deadline) { [trialTime] isTrial in
            guard !result.isGiven else { return true }
            let trial = isTrial ? Trial(end: .now + trialTime) : nil
            let outcome = Result { () throws(RPCError) in try body { result.isGiven || trial?.isOver() == true } }
            guard trial?.wasCut != true else { return false }
            result.give(outcome)
            return true
        } refuse: {
            result.give(.failure($0))
        }
        let id = state.withLock { state in
            state.nextID += 1
            return state.nextID
        }
        let ticket = Ticket(
            id: id, client: caller.client, contract: contract, bytes: Caller.overhead + caller.bytes + heldBytes,
            mayTry: trialTime > .zero)
        return try await withTaskCancellationHandler {
            enter(ticket, job)
            // The client may have disconnected before the call was queued.
            if result.isGiven { leave(ticket) }
            return await result.value
        } onCancel: {
            result.give(.failure(.stopping))
            leave(ticket)
        }.get()
    }

    /// Fails all queued and running calls, and returns when the threads have exited.
    package func stop() async {
        let (pool, open) = state.withLock { state in
            defer { state.open = [:] }
            state.isStopped = true
            return (state.pool, state.open.values.map(\.job))
        }
        for job in open { job.refuse(.stopping) }
        try? await pool?.shutdownGracefully()
    }

    private func enter(_ ticket: Ticket, _ job: Job) {
        let (pool, starting, refused, mustWatch) = state.withLock { state in
            guard !state.isStopped else {
                return (NIOThreadPool?.none, [(Ticket, Job)](), [(job, RPCError.stopping)], false)
            }
            state.open[ticket.id] = (ticket, job)
            state.queue.add(ticket, job)
            var starting: [(Ticket, Job)] = []
            while let next = state.queue.next() { starting.append((next.ticket, next.job)) }
            var refused: [(Job, RPCError)] = []
            while let excess = state.queue.removeExcess() {
                state.open[excess.ticket.id] = nil
                refused.append((excess.job, .busy))
            }
            defer { state.isWatching = true }
            return (state.startedPool(), starting, refused, !state.isWatching)
        }
        for (job, error) in refused { job.refuse(error) }
        for (ticket, job) in starting { start(ticket, job, on: pool) }
        if mustWatch { Task { await watch() } }
    }

    private func start(_ ticket: Ticket, _ job: Job, on pool: NIOThreadPool?) {
        pool?.submit { [isPolite] activity in
            if case .cancelled = activity { return job.refuse(.stopping) }
            if isPolite { ThreadPriority.lower() }
            var next = Optional((ticket: ticket, job: job))
            while let current = next {
                next = self.finished(current, isDone: current.job.run(current.ticket.isTrial))
            }
        }
    }

    /// - Returns: the next call for the thread.
    private func finished(_ call: CallQueue<Job>.Entry, isDone: Bool) -> (ticket: Ticket, job: Job)? {
        state.withLock { state in
            state.queue.finished(call.ticket)
            if isDone {
                state.open[call.ticket.id] = nil
            } else if state.open[call.ticket.id] != nil {
                state.queue.retry(call)
            }
            return state.isStopped ? nil : state.queue.next()
        }
    }

    private func leave(_ ticket: Ticket) {
        state.withLock { state in
            state.open[ticket.id] = nil
            state.queue.remove(ticket)
        }
    }

    /// Periodically fails the calls that have missed their deadline, until no calls are left.
    private func watch() async {
        let interval = min(.milliseconds(250), time / 4)
        repeat { try? await Task.sleep(for: interval) } while refuseLate()
    }

    /// - Returns: whether any calls are left.
    private func refuseLate() -> Bool {
        let now = ContinuousClock.now
        let (late, isWatching) = state.withLock { state in
            let late = state.open.values.filter { $0.job.deadline <= now }
            for call in late {
                state.open[call.ticket.id] = nil
                state.queue.remove(call.ticket)
            }
            state.isWatching = !state.open.isEmpty
            return (late.map(\.job), state.isWatching)
        }
        for job in late { job.refuse(.timedOut) }
        return isWatching
    }
}
