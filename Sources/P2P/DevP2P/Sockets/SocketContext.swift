package import StarlingSansIO

/// The time, randomness and files for one call of a `SocketProtocol`, and the output of that call.
package struct SocketContext<Event: Sendable>: Sendable {
    package let now: Instant
    package var random: NodeRandom
    /// For use in jobs only.
    package let files: any FileAccess
    package var effects: [SocketEffect] = []
    /// Each job ends with a `SocketInput.jobCompleted`. Jobs run concurrently, and complete in any order.
    package var jobs: [Job] = []
    package var events: [Event] = []

    package init(now: Instant, random: NodeRandom, files: any FileAccess) {
        self.now = now
        self.random = random
        self.files = files
    }

    /// Calls a component that has another event type, and returns its events. Its effects and jobs are appended here.
    package mutating func lend<Other>(_ body: (inout SocketContext<Other>) -> Void) -> [Other] {
        var context: SocketContext<Other> = SocketContext<Other>(now: now, random: random, files: files)
        body(&context)
        random = context.random
        effects += context.effects
        jobs += context.jobs
        return context.events
    }
}
