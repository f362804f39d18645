import DevP2P
import SansIO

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
    /// `clear(now:)` ends every state except a ban. Trusted peers are never restricted; static ones are disconnected,
    /// but neither excluded nor banned.
    enum State: Comparable, Sendable {
        case clear, ignored, excluded
        /// Stored in `Standing.ban`, because the number of bans and the last expiry outlive the state.
        case banned
    }

    /// The offences of one kind that still count.
    struct Mark: Hashable, Sendable {
        let offence: Offence
        var count: Int
        var last: Instant
        /// The points that were added.
        var points: Int
        /// The points remaining at `asOf`, in nanoseconds.
        var left: Int64
    }

    struct Ban: Hashable, Sendable {
        var until: Instant
        /// The offence that led to it.
        var offence: Offence
    }

    /// The marks at `asOf`, the least recently updated first.
    var marks: [Mark] = []
    var asOf: Instant
    /// The state that was entered by the score; it may have ended since. Never `banned`.
    var entered = State.clear
    /// The last ban.
    var ban: Ban?
    /// The number of bans so far. Each one is longer than the one before.
    var bans = 0

    init(asOf: Instant) { self.asOf = asOf }

    /// The score in points.
    func score(_ table: ReputationTable, now: Instant) -> Int {
        let left = marks.reduce(0) { $0 + $1.left }
        return Int(max(0, left - elapsed(now)) / table.point.nanoseconds)
    }

    /// The marks that haven't fully decayed.
    func marks(now: Instant) -> [Mark] {
        var decayed = elapsed(now)
        return marks.compactMap { mark in
            var mark = mark
            let part = min(decayed, mark.left)
            decayed -= part
            mark.left -= part
            return mark.left > 0 ? mark : nil
        }
    }

    /// The state by the score alone.
    private func stateByScore(_ table: ReputationTable, now: Instant) -> State {
        let score = score(table, now: now)
        if entered == .excluded, score > table[.readmitAt] { return .excluded }
        return entered != .clear && score > table[.serveAgainAt] ? .ignored : .clear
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
        marks = marks(now: now)
        asOf = now
        var mark = Mark(offence: offence, count: 0, last: now, points: 0, left: 0)
        if let index = marks.firstIndex(where: { $0.offence == offence }) { mark = marks.remove(at: index) }
        let point = table.point.nanoseconds
        let headroom = point * Int64(table[.maximum]) - marks.reduce(mark.left) { $0 + $1.left }
        mark.left += min(point * Int64(points), max(0, headroom))
        mark.points += min(points, 1 << 30 - mark.points)
        mark.count += 1
        mark.last = now
        marks.append(mark)
        entered = max(state, score(table, now: now) >= table[.ignoreAt] ? .ignored : .clear)
    }

    /// Bans the node. The ban replaces its score.
    mutating func ban(for offence: Offence, _ table: ReputationTable, now: Instant) {
        ban = Ban(until: now + table.ban(number: bans), offence: offence)
        bans += 1
        clear(now: now)
    }

    /// Forgets the score and the state that follows from it.
    mutating func clear(now: Instant) {
        marks = []
        asOf = now
        entered = .clear
    }

    /// The subjective rule that contributed most to reaching a threshold; nil if provable violations alone reach it.
    func decisiveSubjectiveRule(for threshold: ReputationSetting, _ table: ReputationTable, now: Instant) -> Offence? {
        let marks = marks(now: now)
        let provable = marks.filter { !table[$0.offence].isSubjective }.reduce(0) { $0 + $1.left }
        guard provable < Int64(table[threshold]) * table.point.nanoseconds else { return nil }
        let subjective = marks.filter { table[$0.offence].isSubjective }
        let largest = subjective.map(\.left).max()
        return subjective.first { $0.left == largest }?.offence
    }

    /// Nanoseconds since `asOf`.
    private func elapsed(_ now: Instant) -> Int64 { max(0, (now - asOf).nanoseconds) }
}
