import NIOCore
import Synchronization

/// An ordered queue of work for the home loop, which runs it in batches.
///
/// Waking the loop and refilling the CPU caches costs more than handling a small message. So deferrable work doesn't wake the
/// loop: it runs ahead of the next urgent work, or after `maxDelay`. Each connection's `IngressGauge` bounds its queued bytes.
final class HomeInbox: Sendable {
    typealias Work = @Sendable () -> Void

    static let maxDelay: TimeAmount = .milliseconds(20)
    /// Limits how long deferred work can hold up the urgent work behind it.
    static let maxDeferred: Int = 32

    private struct State {
        var queue: [Work] = []
        var isDrainScheduled: Bool = false
        var isTimerSet: Bool = false
    }

    private let loop: any EventLoop
    private let state: Mutex<State> = Mutex(State())

    init(on loop: any EventLoop) { self.loop = loop }

    /// Appends work. Call it on any thread.
    func post(isDeferrable: Bool = false, _ work: @escaping Work) {
        let (needsDrain, needsTimer): (Bool, Bool) = state.withLock { state in
            state.queue.append(work)
            guard !state.isDrainScheduled else { return (false, false) }
            if isDeferrable, state.queue.count <= Self.maxDeferred {
                return (false, !exchange(&state.isTimerSet, with: true))
            }
            state.isDrainScheduled = true
            return (true, false)
        }
        if needsDrain { loop.execute { self.drain() } }
        if needsTimer {
            loop.scheduleTask(in: Self.maxDelay) {
                self.state.withLock { $0.isTimerSet = false }
                self.drain()
            }
        }
    }

    /// Runs the queued work. Call it on the loop, but not from that work.
    func drain() {
        let batch: [Work] = state.withLock { state in
            state.isDrainScheduled = false
            defer { state.queue = [] }
            return state.queue
        }
        for work in batch { work() }
    }
}
