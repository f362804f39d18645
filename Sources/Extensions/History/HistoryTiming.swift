/// The timeouts and intervals of fetching and seeding.
struct HistoryTiming: Sendable {
    /// How often downloads are inspected.
    var tick: Duration = .milliseconds(50)
    /// The time without progress after which other sources are tried too.
    var stall: Duration = .seconds(3)
    /// The time without progress after which a file is left for a later attempt, so that it doesn't block the others.
    var patience: Duration = .seconds(60)
    /// How often the database is checked for new work, and the first interval between lookups of the name.
    var poll: Duration = .seconds(1)
    /// The interval between lookups of the name doubles up to this.
    var maxNameInterval: Duration = .seconds(60)
    /// How long a downloaded file is shared. Other holders learn of a new file within `maxNameInterval`.
    var sharing: Duration = .seconds(120)
    /// How often a file is hashed although its metadata hasn't changed.
    var scrub: Duration = .seconds(24 * 3_600)
    /// The period of holders' heartbeats. It is part of their keys, so all nodes must agree on it.
    var heartbeat: Duration = .seconds(30)
}
