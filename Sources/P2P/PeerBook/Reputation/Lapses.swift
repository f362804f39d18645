import DevP2P
import SansIO

/// The timeouts and empty responses on one connection.
///
/// A partition, a slow link or an overloaded host causes them between honest nodes, so they aren't offences. They
/// affect neither the node's score nor its subnet's, and are discarded with the connection. But a connection with many
/// of them is useless, so it is closed to free its slot.
struct Lapses: Sendable {
    /// When their points will have decayed to zero.
    private var clearAt: Instant?

    /// Adds a lapse with its points from the table. Returns whether the sum has reached `disconnectAt`.
    mutating func add(_ lapse: Offence, _ table: ReputationTable, now: Instant) -> Bool {
        let perPoint: Duration = .seconds(table[.pointSeconds])
        let limit: Instant = now + perPoint * table[.disconnectAt]
        let sum: Instant = min(limit, max(clearAt ?? now, now) + perPoint * table[lapse].points)
        clearAt = sum
        return sum == limit
    }
}

extension ConnectionTable {
    /// Adds a lapse to a connection. Returns whether it has too many.
    mutating func addLapse(_ lapse: Offence, to id: ConnectionID, _ table: ReputationTable, now: Instant) -> Bool {
        var hasTooMany: Bool = false
        updateUsefulness(of: id) { hasTooMany = $0.lapses.add(lapse, table, now: now) }
        return hasTooMany
    }
}

extension ReputationTable {
    /// Whether an offence is counted in `Lapses` instead of the score. Setting its basis to `fact` makes it count in
    /// the score.
    func isLapse(_ offence: Offence) -> Bool {
        switch offence {
        case .requestTimeout, .uselessResponse, .brokenPromise, .handshakeTimeout, .connectionTimeout, .slowReader:
            self[offence].isSubjective
        default: false
        }
    }
}
