import StarlingSansIO

/// How one peer serves one kind of request.
struct PeerPerformance: Sendable {
    /// How long its slowest request is remembered.
    private static let memory: Duration = .seconds(300)
    /// A peer that needs this long for a whole request is failing.
    private static let failingTime: Duration = .seconds(8)
    private static let fastTime: Duration = .milliseconds(400)
    private static let maxTimeoutFactor: Int = 4

    var size: RequestSize
    var pendingCount: Int = 0
    /// When it was last asked.
    private(set) var askedAt: Instant = .init(nanoseconds: .min)
    /// How long it takes to deliver a whole request; zero before its first response. It rises at once and falls slowly, so
    /// a peer that sends a little at a time can't look fast.
    private(set) var requestTime: Duration = .zero
    /// When its last useful response came.
    private(set) var deliveredAt: Instant = .init(nanoseconds: .min)
    /// The latency of its last response.
    private(set) var latency: Duration = .zero
    /// The longest latency of the last minutes.
    private(set) var slowest: (latency: Duration, at: Instant) = (.zero, Instant(nanoseconds: 0))
    /// The number of failures since its last useful response.
    private(set) var failures: Int = 0
    private(set) var pause: (until: Instant, reason: DownloadFailure)?
    /// It doubles with each response that comes after its timeout: the peer is slow, not gone.
    private(set) var timeoutFactor: Int = 1
    /// The valid bytes, and the seconds spent waiting for them. Both halve with each response.
    private var bytes: Double = 0
    private var seconds: Double = 0
    /// The start of the wait that `seconds` doesn't include yet.
    private var waitingSince: Instant = .init(nanoseconds: .min)

    init(size: RequestSize) { self.size = size }

    /// The valid bytes per second. It decays while the peer owes a response.
    func rate(now: Instant) -> Double {
        let waited = seconds + (pendingCount > 0 ? (now - waitingSince).inSeconds : 0)
        return bytes / max(waited, 0.001)
    }

    /// Whether it can take another request.
    func hasRoom(_ policy: DownloadPolicy) -> Bool {
        let isFast = size.isLargest && requestTime < Self.fastTime
        return pendingCount < policy.maxPerPeer + (isFast ? policy.extraPerFastPeer : 0)
    }

    /// Whether it has delivered its latest requests within a second.
    var isPrompt: Bool { failures == 0 && bytes > 0 && requestTime <= .seconds(1) }

    var isUntried: Bool { askedAt.nanoseconds == .min }

    func isPaused(now: Instant) -> Bool { pause.map { $0.until > now } ?? false }

    /// Whether it keeps failing, or delivers hardly anything.
    func isFailing(timeoutScale scale: (Duration) -> Duration) -> Bool {
        failures >= 4 || requestTime >= scale(Self.failingTime)
    }

    mutating func asked(now: Instant) {
        if pendingCount == 0 { waitingSince = now }
        pendingCount += 1
        askedAt = now
    }

    /// Records that a pending request was answered, or has timed out.
    mutating func ended(now: Instant) {
        bytes /= 2
        seconds = seconds / 2 + (now - waitingSince).inSeconds
        waitingSince = now
        pendingCount -= 1
    }

    mutating func answeredAfterTimeout() { timeoutFactor = min(2 * timeoutFactor, Self.maxTimeoutFactor) }

    mutating func record(_ outcome: DownloadOutcome, of request: DownloadRequest, _ policy: DownloadPolicy) {
        latency = request.latency
        if request.latency > slowest.latency || request.sentAt > slowest.at + Self.memory {
            slowest = (request.latency, request.sentAt)
        }
        switch outcome {
        case .delivered(let count, let share):
            bytes += Double(count)
            deliveredAt = request.sentAt + request.latency
            measure(.seconds(min(request.latency.inSeconds / max(share, 1e-6), 3_600)))
            if pause?.reason != .invalid || !isPaused(now: request.sentAt) { resume() }
        case .surplus: measure(request.latency)
        case .failed(let reason):
            if reason == .timeout {
                size.timedOut()
                latency = request.timeout
                measure(latency)
            }
            fail(reason, askedAt: request.sentAt, policy)
        }
    }

    mutating func fail(_ reason: DownloadFailure, askedAt: Instant, _ policy: DownloadPolicy) {
        let limit = policy.maxBackOff
        pause = (askedAt + (reason == .invalid ? limit : min(policy.backOff * (1 << min(failures, 8)), limit)), reason)
        failures += 1
    }

    /// Forgets its failures.
    mutating func resume() {
        pause = nil
        failures = 0
    }

    private mutating func measure(_ time: Duration) { requestTime = max(time, (requestTime + time) / 2) }
}
