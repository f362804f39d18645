import DequeModule
package import StarlingSansIO

/// The state of one HTTP connection: what it waits for, since when, and its deadline.
///
///     idle -> head -> body -> answering -> writing -> idle, or closing after the last response
///
/// Pipelined requests overlap; the phase is that of the oldest one. Each phase that waits for the client has a
/// deadline, counted from its start, so a client can't extend it by trickling bytes.
package struct RequestProgress {
    package enum Phase: Hashable {
        /// No request has begun.
        case idle
        /// A part of a request's head has arrived.
        case head
        /// The head has arrived, and the body isn't complete.
        case body
        /// The request is complete, and the node computes the response.
        case answering
        /// The client hasn't received the whole response yet.
        case writing
        /// The server has closed its side, and the client hasn't.
        case closing
    }

    /// Maximum duration of each phase.
    package struct Limits: Sendable {
        let idle: Duration
        let head: Duration
        let body: Duration
        let writing: Duration
        /// How long a response may take after the client has half-closed, before `RequestWatch` probes the client.
        let ended: Duration = .milliseconds(500)
        /// The same delay for an HTTP/1.0 client, which can't be probed and is disconnected instead.
        let unasked: Duration = .seconds(5)
        /// The minimum rate for receiving a response. The response's size divided by this rate is added to `writing`.
        let bytesPerSecond: Int

        package init(
            idle: Duration = .seconds(120), head: Duration = .seconds(5), body: Duration = .seconds(10),
            writing: Duration = .seconds(10), bytesPerSecond: Int = 64 * 1024
        ) {
            (self.idle, self.head, self.body, self.writing) = (idle, head, body, writing)
            self.bytesPerSecond = bytesPerSecond
        }
    }

    private let limits: Limits
    package private(set) var phase = Phase.idle
    package private(set) var since: Instant
    /// For each request without a response, the bytes of its body that have arrived; the oldest first.
    private var bodies: Deque<Int> = []
    private var bodyBytes = 0
    private var hasHeadBytes = false
    private var isReadingBody = false
    /// The time at which a half-closed client is probed.
    private var asksAt: Instant?
    private var isWriting = false
    /// The bytes of the response that the socket hasn't accepted completely.
    private var writtenBytes = 0
    private(set) var isClosing = false

    init(limits: Limits, now: Instant) {
        self.limits = limits
        since = now
    }

    /// The time at which the current phase times out. The connection is then closed, or probed if it is `answering`.
    package var deadline: Instant {
        switch phase {
        case .idle: since + limits.idle
        case .head: since + limits.head
        case .body: since + limits.body
        case .answering: asksAt ?? .distantFuture
        case .writing:
            since + limits.writing + .nanoseconds(writtenBytes.multiplied(by: 1_000_000_000) / limits.bytesPerSecond)
        case .closing: since + limits.writing
        }
    }

    /// The memory of unanswered request bodies and unsent responses, in bytes.
    package var heldBytes: Int { isClosing ? 0 : bodyBytes + writtenBytes }

    /// Whether the client has sent one complete request and nothing after it.
    var hasOnlyOneRequest: Bool { phase == .answering && bodies.count == 1 && !hasHeadBytes }

    /// Records that bytes have arrived. Call it before they are decoded.
    mutating func bytesArrived(now: Instant) {
        if !isReadingBody { hasHeadBytes = true }
        update(now)
    }

    mutating func headArrived(now: Instant) {
        hasHeadBytes = false
        isReadingBody = true
        bodies.append(0)
        update(now)
    }

    mutating func bodyArrived(_ count: Int, now: Instant) {
        // If the response was written before the body was complete, the rest of the body is dropped.
        if let last = bodies.indices.last {
            bodies[last] += count
            bodyBytes += count
        }
        update(now)
    }

    mutating func requestEnded(now: Instant) {
        isReadingBody = false
        update(now)
    }

    /// Records that the client has half-closed the connection. It has either disconnected, or still waits for the
    /// response.
    ///
    /// - Parameter canBeAsked: whether the client can be probed with an interim (1xx) response.
    mutating func clientEnded(canBeAsked: Bool, now: Instant) {
        asksAt = now + (canBeAsked ? limits.ended : limits.unasked)
    }

    /// Records that the client was probed.
    mutating func clientAsked() { asksAt = nil }

    mutating func responseBegan(now: Instant) {
        isWriting = true
        update(now)
    }

    mutating func responseBytes(_ count: Int, now: Instant) {
        writtenBytes += count
        update(now)
    }

    /// The socket has accepted the whole response.
    mutating func responseEnded(now: Instant) {
        bodyBytes -= bodies.popFirst() ?? 0
        isWriting = false
        writtenBytes = 0
        update(now)
    }

    /// Records that the server has half-closed the connection. Further input is discarded.
    mutating func serverEnded(now: Instant) {
        isClosing = true
        update(now)
    }

    private mutating func update(_ now: Instant) {
        let next: Phase =
            if isClosing {
                .closing
            } else if isWriting {
                .writing
            } else if bodies.count > 1 || bodies.count == 1 && !isReadingBody {
                .answering
            } else if isReadingBody {
                .body
            } else if hasHeadBytes {
                .head
            } else {
                .idle
            }
        guard next != phase else { return }
        phase = next
        since = now
    }
}

extension Int {
    /// The product, or `Int.max` if it is larger.
    fileprivate func multiplied(by factor: Int) -> Int {
        let (product, overflow) = multipliedReportingOverflow(by: factor)
        return overflow ? .max : product
    }
}
