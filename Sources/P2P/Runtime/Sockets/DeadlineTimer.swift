import NIOCore
import StarlingSansIO

/// One timer of an event loop for a deadline that moves often.
///
/// If the deadline moves to a later time, the timer stays as it is: when it fires, nothing is due, and it is set again.
/// So a deadline that moves with every message doesn't need a timer per message.
struct DeadlineTimer {
    private var callback: NIOScheduledCallback?
    private var firesAt = Instant.distantFuture

    mutating func set(
        _ deadline: Instant?, on loop: any EventLoop, clock: NodeClock,
        calling handler: some NIOScheduledCallbackHandler & Sendable
    ) {
        guard let deadline, deadline < .distantFuture else { return }
        if callback != nil, firesAt <= deadline { return }
        callback?.cancel()
        // It throws only if the loop has shut down.
        callback = try? loop.scheduleCallback(at: clock.deadline(deadline), handler: handler)
        firesAt = deadline
    }

    /// Must be called first when the timer fires.
    mutating func fired() {
        callback = nil
        firesAt = .distantFuture
    }

    mutating func cancel() {
        callback?.cancel()
        fired()
    }
}
