import StarlingDevP2P
import StarlingSansIO

/// A node's penalty score, and the restrictions that follow from it.
///
/// The score is stored as a duration of `ReputationSetting.pointSeconds` per point, so it decays without a timer. The
/// kinds of offence decay one at a time, starting with the least recently committed.
struct Standing: Hashable, Sendable {
    /// The restrictions on a node. Each state has hysteresis: it ends at a much lower score than it begins.
    ///
    /// - **clear**: no restriction.
    /// - **ignored**: its gossip is dropped, and its requests are throttled (by `NodeCore`, in
    ///   `Connection.admitsWhileIgnored`). Entered by `penalize`, at `ignoreAt`. Ends at `serveAgainAt`, or by
    ///   `stopIgnoring`.
    /// - **excluded**: it is disconnected, and neither dialed nor admitted. Entered by `exclude`, at `disconnectAt`. At
    ///   `readmitAt` it becomes ignored.
    /// - **banned**: like excluded, regardless of the score, and it counts towards a ban of its address. Entered by
    ///   `ban`, at `banAt`. At `Ban.until` it becomes clear.
    ///
    /// `resetScore(now:)` ends every state except a ban. Trusted peers are never restricted; static ones are
    /// disconnected, but neither excluded nor banned.
    enum State: Comparable, Sendable {
        case clear, ignored, excluded
        /// Stored in `Standing.ban`, because the number of bans and the last expiry outlive the state.
        case banned
    }

    /// The offences of one kind that still count.
    struct OffenceTally: Hashable, Sendable {
        let offence: Offence
        var count: Int
        var last: Instant
        /// The points that were added.
        var points: Int
        /// The decay time remaining at `asOf`, in nanoseconds.
        var remainingNanoseconds: Int64
    }

    struct Ban: Hashable, Sendable {
        var until: Instant
        /// The offence that led to it.
        var offence: Offence
    }

    /// The tallies at `asOf`, the least recently updated first.
    var tallies: [OffenceTally] = []
    var asOf: Instant
    /// The last state that the score triggered; it may have ended since. Never `banned`.
    var latchedState = State.clear
    /// The last ban.
    var ban: Ban?
    /// The number of bans so far. Each one is longer than the one before, up to `longestBanSeconds`.
    var bans = 0

    init(asOf: Instant) { self.asOf = asOf }

    /// The score in points.
    func score(_ table: ReputationTable, now: Instant) -> Int {
        let remaining = tallies.reduce(0) { $0 + $1.remainingNanoseconds }
        return Int(max(0, remaining - elapsed(now)) / table.point.nanoseconds)
    }

    /// The tallies that haven't fully decayed.
    func tallies(now: Instant) -> [OffenceTally] {
        var decayed = elapsed(now)
        return tallies.compactMap { tally in
            var tally = tally
            let part = min(decayed, tally.remainingNanoseconds)
            decayed -= part
            tally.remainingNanoseconds -= part
            return tally.remainingNanoseconds > 0 ? tally : nil
        }
    }

    /// The state by the score alone.
    private func stateByScore(_ table: ReputationTable, now: Instant) -> State {
        let score = score(table, now: now)
        if latchedState == .excluded, score > table[.readmitAt] { return .excluded }
        return latchedState != .clear && score > table[.serveAgainAt] ? .ignored : .clear
    }

    /// The current state.
    func state(_ table: ReputationTable, now: Instant) -> State {
        isBanned(now: now) ? .banned : stateByScore(table, now: now)
    }

    /// Whether the node's gossip is dropped for its score. A ban doesn't count: a banned node has no connection.
    func isIgnored(_ table: ReputationTable, now: Instant) -> Bool { stateByScore(table, now: now) >= .ignored }

    func isBanned(now: Instant) -> Bool { ban.map { $0.until > now } ?? false }

    /// Whether the entry can be discarded. The number of bans is kept for seven times the longest ban duration.
    func isExpired(_ table: ReputationTable, now: Instant) -> Bool {
        guard score(table, now: now) == 0, !isBanned(now: now) else { return false }
        return ban.map { now - $0.until > .seconds(7 * table[.longestBanSeconds]) } ?? true
    }

    /// Adds the points of an offence. At `ignoreAt` the node is ignored.
    mutating func penalize(_ points: Int, for offence: Offence, _ table: ReputationTable, now: Instant) {
        let state = stateByScore(table, now: now)
        tallies = tallies(now: now)
        asOf = now
        var tally = OffenceTally(offence: offence, count: 0, last: now, points: 0, remainingNanoseconds: 0)
        if let index = tallies.firstIndex(where: { $0.offence == offence }) { tally = tallies.remove(at: index) }
        let point = table.point.nanoseconds
        let headroom =
            point * Int64(table[.maximum]) - tallies.reduce(tally.remainingNanoseconds) { $0 + $1.remainingNanoseconds }
        tally.remainingNanoseconds += min(point * Int64(points), max(0, headroom))
        tally.points += min(points, 1 << 30 - tally.points)
        tally.count += 1
        tally.last = now
        tallies.append(tally)
        latchedState = max(state, score(table, now: now) >= table[.ignoreAt] ? .ignored : .clear)
    }

    /// Bans the node. The ban replaces its score.
    mutating func ban(for offence: Offence, _ table: ReputationTable, now: Instant) {
        ban = Ban(until: now + table.ban(number: bans), offence: offence)
        bans += 1
        resetScore(now: now)
    }

    /// Forgets the score and the state that follows from it.
    mutating func resetScore(now: Instant) {
        tallies = []
        asOf = now
        latchedState = .clear
    }

    /// The subjective rule that contributed most to reaching a threshold; nil if provable violations alone reach it.
    func decisiveSubjectiveRule(for threshold: ReputationSetting, _ table: ReputationTable, now: Instant) -> Offence? {
        let tallies = tallies(now: now)
        let provable = tallies.filter { !table[$0.offence].isSubjective }.reduce(0) { $0 + $1.remainingNanoseconds }
        guard provable < Int64(table[threshold]) * table.point.nanoseconds else { return nil }
        let subjective = tallies.filter { table[$0.offence].isSubjective }
        let largest = subjective.map(\.remainingNanoseconds).max()
        return subjective.first { $0.remainingNanoseconds == largest }?.offence
    }

    /// Nanoseconds since `asOf`.
    private func elapsed(_ now: Instant) -> Int64 { max(0, (now - asOf).nanoseconds) }
}
