import StarlingDevP2P
import StarlingSansIO

/// How one peer serves one kind of request.
///
/// Its *patience* is what bounds the time of a download. It runs out while the peer is idle and others hold work, and then the peer
/// takes that work over. Only valid data restores it, in proportion to the time that this peer needs for such data.
struct PeerPerformance: Sendable {
    /// A peer that needs this long for a whole request is failing.
    private static let failingTime: Duration = .seconds(8)
    private static let fastTime: Duration = .seconds(1)
    private static let maxTimeoutFactor: Int = 4

    var size: RequestSize
    var pendingCount: Int = 0
    /// When it was last asked.
    private(set) var askedAt: Instant = .init(nanoseconds: .min)
    /// How long it takes to deliver a whole request; zero before its first response. It rises at once and falls slowly, so
    /// a peer that sends a little at a time can't look fast.
    private(set) var requestTime: Duration = .zero
    /// Whether it has delivered valid data.
    private(set) var isProven: Bool = false
    /// The latency of its last response.
    private var latency: Duration = .zero
    /// The size of its last useful response, or a guess.
    private(set) var responseBytes: Int = 16 << 10
    private let roundTrip: Duration
    private let fullPatience: Duration
    /// How much of its patience it has spent.
    private var waited: Duration = .zero
    private var idleSince: Instant?
    /// The number of failures since its last useful response.
    private(set) var failures: Int = 0
    private var failedAt: Instant = .init(nanoseconds: .min)
    private(set) var pause: (until: Instant, reason: DownloadFailure)?
    /// It doubles with each response that comes after its timeout: the peer is slow, not gone.
    private(set) var timeoutFactor: Int = 1
    /// The valid bytes, and the seconds spent waiting for them. Both halve with each response.
    private var bytes: Double = 0
    private var seconds: Double = 0
    /// The start of the wait that `seconds` doesn't include yet.
    private var waitingSince: Instant = .init(nanoseconds: .min)

    init(_ policy: DownloadPolicy, of peer: Peer) {
        size = policy.size
        roundTrip = min(peer.traits.roundTrip, policy.patience)
        fullPatience = peer.scaled(policy.patience)
    }

    /// How long its next response will probably take; before the first one, the round trip of the handshake. A short response doesn't
    /// inflate it, because the peer may have lacked the rest.
    var expectedTime: Duration { requestTime > .zero ? min(requestTime, latency * 2) : roundTrip }

    /// Whether it has failed, or has shown far less than another peer.
    func isWorse(than other: PeerPerformance, slack: Duration) -> Bool {
        failures > 0 || other.isProven && (!isProven || requestTime > other.requestTime * 4 + slack)
    }

    // MARK: Patience

    /// How long it waits for other peers at most.
    var patience: Duration { max(fullPatience, expectedTime * 2) }

    /// When its patience ends if it stays idle.
    func patienceEnd(now: Instant) -> Instant { (idleSince ?? now) + max(.zero, patience - waited) }

    mutating func beginWait(now: Instant) { idleSince = now }

    mutating func endWait(now: Instant) {
        if let since = idleSince.take() { waited = max(.zero, min(patience, waited + (now - since))) }
    }

    /// Restores patience after another peer's response: half as much again as this peer would have needed for it.
    ///
    /// - Parameter concurrent: the number of requests that were pending, which this peer might have served in parallel.
    mutating func othersDelivered(
        _ share: Double, of request: DownloadRequest, concurrent: Int, _ policy: DownloadPolicy
    ) {
        let part = request.isFull ? min(1, Double(request.size) / Double(size.count)) : 1
        restorePatience(expectedTime * (1.5 * share * part / Double(min(concurrent, depth(policy)))))
    }

    private mutating func restorePatience(_ time: Duration) {
        // The time of a wait that is still running has yet to be charged.
        waited = max(idleSince == nil ? .zero : .zero - patience, waited - time)
    }

    // MARK: Requests

    /// The valid bytes per second. It decays while the peer owes a response.
    func rate(now: Instant) -> Double {
        bytes / max(seconds + (pendingCount > 0 ? (now - waitingSince).inSeconds : 0), 0.001)
    }

    /// Whether it can take another request.
    func hasRoom(_ policy: DownloadPolicy) -> Bool { pendingCount < depth(policy) }

    /// The number of requests that it gets at once.
    private func depth(_ policy: DownloadPolicy) -> Int {
        policy.maxPerPeer + (size.isLargest && isProven && latency < Self.fastTime ? policy.extraPerFastPeer : 0)
    }

    /// Whether it has delivered its latest requests within a second.
    var isPrompt: Bool { failures == 0 && bytes > 0 && requestTime <= .seconds(1) }

    func isPaused(now: Instant) -> Bool { pause.map { $0.until > now } ?? false }

    /// Whether it keeps failing, or delivers hardly anything.
    func isFailing(timeoutScale scale: (Duration) -> Duration) -> Bool {
        failures >= 4 || requestTime >= scale(Self.failingTime)
    }

    /// Whether it has failed in this way since a request was sent. Pipelined requests fail together, which counts once.
    func hasFailed(_ reason: DownloadFailure, during request: DownloadRequest) -> Bool {
        pause?.reason == reason && request.sentAt < failedAt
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
        // Working earns it half of the time to wait for others.
        if case .failed(.timeout) = outcome {} else { restorePatience(request.latency / (2 * (pendingCount + 1))) }
        switch outcome {
        case .delivered(let count, let share):
            bytes += Double(count)
            isProven = true
            responseBytes = count
            measure(.seconds(min(request.latency.inSeconds / max(share, 1e-6), 3_600)))
            if pause?.reason != .invalid || !isPaused(now: request.sentAt) { resume() }
        case .surplus: measure(request.latency)
        case .failed(let reason):
            guard reason == .invalid || !hasFailed(reason, during: request) else { return }
            failedAt = request.sentAt + request.latency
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
