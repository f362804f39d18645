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
}
