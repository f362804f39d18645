package import StarlingPrimitives
package import StarlingSansIO

/// Rate-limits the log lines that other nodes can trigger: per peer and cause, and per cause over all peers.
///
/// A cause is a label from a fixed list. Each peer gets a small burst per cause, then one line a minute. The per-cause
/// limit is independent of the number of peers, because identities and connections cost an attacker nothing. Each cause
/// therefore adds at most a few megabytes a day, causes don't compete for lines, and one peer can't exhaust a cause's
/// limit. The number of suppressed lines is reported once a minute.
package struct LogRateLimiter: Sendable {
    /// Lines of one cause about one peer: burst, and refill per second.
    static let peerRate = (burst: 5.0, perSecond: 1.0 / 60)
    /// Lines of one cause over all peers.
    static let causeRate = (burst: 50.0, perSecond: 0.25)
    /// Lines of one cause that only validators and this node can trigger.
    static let chainRate = (burst: 50.0, perSecond: 2.0)
    /// The maximum number of per-peer buckets. Beyond it they are all reset; the per-cause limits still apply.
    static let maxPeers = 1024
    /// Maximum number of causes with a limit of their own; the others share one.
    static let maxCauses = 64
    /// Time between two reports of the suppressed lines of a cause.
    static let reportInterval = Duration.seconds(60)

    private struct PeerCause: Hashable {
        let peer: NodeID
        let cause: String
    }

    private struct Cause {
        var bucket: TokenBucket
        var suppressed = 0
        /// When the number of suppressed lines is reported next.
        var reportAt = Instant.distantFuture
    }

    private var causes: [String: Cause] = [:]
    private var peers: [PeerCause: TokenBucket] = [:]
    private var nextReport = Instant.distantFuture

    private let factor: Double

    /// - Parameter factor: multiplies all limits, for example while debugging.
    package init(factor: Double = 1) { self.factor = factor }

    /// Whether a line may be written now.
    ///
    /// - Parameters:
    ///   - peer: the peer that triggered the line. With nil, only the per-cause limit applies.
    ///   - isOfChain: whether only validators can trigger such lines. The same for all lines of a cause.
    package mutating func admits(
        _ cause: String, of peer: NodeID? = nil, isOfChain: Bool = false, now: Instant
    ) -> Bool {
        let name = causes[cause] != nil || causes.count < Self.maxCauses ? cause : "other"
        var entry = causes[name] ?? Cause(bucket: bucket(isOfChain ? Self.chainRate : Self.causeRate, now))
        let isAdmitted = peer.map { consumePeerToken(PeerCause(peer: $0, cause: name), now) } ?? true
        if isAdmitted, entry.bucket.take(now: now) {
            causes[name] = entry
            return true
        }
        entry.suppressed += 1
        if entry.suppressed == 1 {
            entry.reportAt = now + Self.reportInterval
            nextReport = min(nextReport, entry.reportAt)
        }
        causes[name] = entry
        return false
    }

    /// The causes whose report is due, with the number of lines suppressed since the last one, sorted by name.
    package mutating func suppressed(now: Instant) -> [(cause: String, count: Int)] {
        guard nextReport <= now else { return [] }
        var reports: [(cause: String, count: Int)] = []
        nextReport = .distantFuture
        for name in causes.keys.sorted() {
            guard var entry = causes[name], entry.suppressed > 0 else { continue }
            if entry.reportAt <= now {
                reports.append((name, entry.suppressed))
                entry.suppressed = 0
                entry.reportAt = .distantFuture
                causes[name] = entry
            }
            nextReport = min(nextReport, entry.reportAt)
        }
        return reports
    }

    private mutating func consumePeerToken(_ key: PeerCause, _ now: Instant) -> Bool {
        if peers[key] == nil, peers.count >= Self.maxPeers { peers = [:] }
        var bucket = peers[key] ?? bucket(Self.peerRate, now)
        defer { peers[key] = bucket }
        return bucket.take(now: now)
    }

    private func bucket(_ lines: (burst: Double, perSecond: Double), _ now: Instant) -> TokenBucket {
        TokenBucket(burst: lines.burst * factor, perSecond: lines.perSecond * factor, now: now)
    }
}
