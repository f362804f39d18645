import StarlingSansIO

/// When to start lookups: immediately at the start, every half second while they find nodes for a sparse table, and
/// with growing pauses after that.
///
/// A small network is fully discovered within seconds, and an idle node of a large one starts a lookup every 30 s. A
/// node that needs peers runs lookups back to back (`CandidateSample.beginRefill`).
struct LookupSchedule: Sendable {
    static let shortest = Duration.milliseconds(500)
    static let longest = Duration.seconds(30)
    /// The table is *sparse* while it has fewer live nodes than this. Each new node then starts another lookup soon.
    static let sparseCount = 32
    /// The minimum pause before a lookup that the owner requests.
    static let demandInterval = Duration.seconds(1)
    /// A *refresh*, the lookup of this node's own ID, is repeated after a random 50 to 100% of this interval
    /// (go-ethereum).
    static let refreshInterval = Duration.seconds(30 * 60)
    /// The interval between pings to unresponsive entry points (`Lookups.entryPoints`), while the table is sparse.
    static let entryInterval = Duration.seconds(5)

    /// The time of the next lookup.
    private(set) var next: Instant
    /// The time from which the next lookup is a refresh.
    private(set) var refresh: Instant
    /// The time from which unresponsive entry points are pinged again, if the table is sparse.
    private(set) var entry: Instant
    /// Whether the next lookup is only for dial candidates.
    private(set) var isHurried: Bool = false
    private var pause = shortest
    private var lastEnd: Instant?

    init(now: Instant) {
        next = now
        refresh = now
        entry = now + Self.entryInterval
    }

    /// Whether the lookup that begins now is a refresh (of this node's own id); if so, schedules the next refresh.
    mutating func beginRefreshIfDue(now: Instant, random: inout NodeRandom) -> Bool {
        guard refresh <= now else { return false }
        let half = Duration.nanoseconds(Self.refreshInterval.nanoseconds / 2)
        refresh = now + half + random.duration(below: half)
        return true
    }

    /// Reports that entry points are pinged now.
    mutating func entryPointsPinged(now: Instant, random: inout NodeRandom) {
        entry = now + jittered(Self.entryInterval, &random)
    }

    /// Schedules the next lookup.
    ///
    /// - Parameter foundNew: whether nodes were verified for the first time since the previous lookup.
    mutating func lookupEnded(foundNew: Bool, liveCount: Int, now: Instant, random: inout NodeRandom) {
        isHurried = false
        if foundNew, liveCount < Self.sparseCount {
            pause = Self.shortest
        } else {
            pause = min(pause + pause, Self.longest)
        }
        lastEnd = now
        next = now + jittered(pause, &random)
    }

    /// Skips the startup phase: the schedule becomes that of a long-running node whose last lookup ends now.
    mutating func settle(now: Instant, random: inout NodeRandom) {
        _ = beginRefreshIfDue(now: now, random: &random)
        pause = Self.longest
        lastEnd = now
        next = now + jittered(pause, &random)
    }

    /// Reports that a node was verified for the first time.
    mutating func discovered(liveCount: Int, now: Instant, random: inout NodeRandom) {
        guard liveCount < Self.sparseCount else { return }
        pause = Self.shortest
        next = min(next, now + jittered(pause, &random))
    }

    /// Reports that the owner needs more nodes.
    mutating func demanded(now: Instant) {
        next = min(next, max(now, lastEnd.map { $0 + Self.demandInterval } ?? now))
    }

    /// Starts the next lookup almost at once, and resets the back-off.
    mutating func hurry(now: Instant) {
        isHurried = true
        pause = Self.shortest
        next = min(next, now + Self.shortest / 5)
    }

    /// Reports new contacts to start from: a refresh is due immediately.
    mutating func seeded() {
        next = Instant(nanoseconds: .min)
        refresh = next
    }

    /// The duration plus or minus up to a quarter, so that nodes started together don't stay synchronised.
    private func jittered(_ pause: Duration, _ random: inout NodeRandom) -> Duration {
        let quarter = Duration.nanoseconds(pause.nanoseconds / 4)
        return pause - quarter + random.duration(below: .nanoseconds(2 * quarter.nanoseconds))
    }
}
