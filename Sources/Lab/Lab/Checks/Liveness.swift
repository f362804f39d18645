import StarlingFaults

/// The liveness checks of `NetworkInvariants`. The caller says when progress is due, which depends on its network and
/// faults.
struct Liveness {
    enum Invariant {
        /// The chain grows.
        case progress
        /// A node that is behind catches up.
        case following
        /// Waiting transactions are mined.
        case inclusion
    }

    private enum Subject: Hashable {
        case chain, node(Int), backlog(Int)
    }

    /// The seconds without progress that are tolerated: one minute to reconnect, and one for QBFT's longest round.
    static let patience: Int = 120
    /// The seconds tolerated for mining a transaction or syncing a newcomer. It exceeds `patience`, so that a halted
    /// chain is reported as a `progress` violation first.
    static let longPatience: Int = 180

    /// The factor for `patience` in a network with slow blocks or long timeouts.
    var scale: Int = 1
    /// The first violation of each invariant.
    private(set) var violations: [Invariant: String] = [:]
    private var timers: Timers<Subject> = .init()

    /// Returns the number of seconds for which a block has been due.
    @discardableResult
    mutating func observeChain(height: UInt64?, isDue: Bool, at now: Int) -> Int {
        let seconds = timers.age(.chain, of: height, while: isDue, at: now)
        if seconds > Self.patience * scale {
            fail(.progress, "no block has followed block \(height ?? 0) for \(seconds) s", at: now)
        }
        return seconds
    }

    mutating func observe(node: Int, height: UInt64?, lag: Int, isDue: Bool, at now: Int) {
        guard timers.age(.node(node), of: height, while: isDue && lag > 0, at: now) > Self.patience * scale else {
            return
        }
        fail(.following, "\(Roster.name(node)) is stuck at block \(height ?? 0), \(lag) behind", at: now)
    }

    /// Returns the number of seconds for which no waiting transaction has been mined.
    ///
    /// - Parameter backlog: identifies the transactions, for example by their sender.
    @discardableResult
    mutating func observe(backlog: Int, mined: UInt64?, of count: UInt64, isDue: Bool, at now: Int) -> Int {
        let seconds = timers.age(.backlog(backlog), of: mined, while: isDue && mined != count, at: now)
        if seconds > Self.longPatience {
            fail(.inclusion, "only \(mined ?? 0) of the \(count) transactions of sender \(backlog) are mined", at: now)
        }
        return seconds
    }

    private mutating func fail(_ invariant: Invariant, _ text: String, at now: Int) {
        if violations[invariant] == nil { violations[invariant] = "at \(now) s, \(text)" }
    }
}
