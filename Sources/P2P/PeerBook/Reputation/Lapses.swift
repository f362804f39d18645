import StarlingDevP2P
import StarlingSansIO

/// The *lapses* on one connection: timeouts, empty responses, announced but undelivered messages, and slow reading.
///
/// A partition, a slow link or an overloaded host causes them between honest nodes, so they don't affect the node's
/// score, and are discarded with the connection. But a connection with many of them is useless, so it is closed to free
/// its slot.
///
/// The only lapse that affects a subnet's score is an inbound handshake timeout (`PeerBook.disconnected`).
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
