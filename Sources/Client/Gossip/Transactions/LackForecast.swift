import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Learns how likely each peer is to lack a transaction, depending on the peer that it came from.
///
/// A peer that has a transaction before this node's message reaches it offers the transaction to this node too: the two messages
/// *cross*. A peer that stays silent lacked it. This holds for pushes and announcements alike, so the choice between them doesn't
/// bias the forecast. A peer's behaviour affects only its own forecasts, and those for its own transactions.
struct LackForecast: Sendable {
    private struct Route: Hashable, Sendable {
        let source: ConnectionID
        let receiver: ConnectionID
    }

    private struct Observation: Sendable {
        let source: ConnectionID
        /// The peers that were sent the transaction or its announcement, and whether each has offered it since.
        var receivers: [(connection: ConnectionID, hasCrossed: Bool)] = []
    }

    /// The time within which a crossing message arrives.
    private static let window: Duration = .seconds(2)
    /// More than an idle node receives within `window`.
    private static let maxObservations: Int = 512
    /// The weight that a route's earlier observations keep at each new one.
    private static let decay: Double = 0.94
    /// The number of observations that the caller's guess counts as.
    private static let guessWeight: Double = 2

    private var tallies: [Route: (lacked: Double, total: Double)] = [:]
    private var observations: [Hash32: Observation] = [:]
    private var ends: Deque<(hash: Hash32, time: Instant)> = []

    /// Begins to observe a new transaction.
    mutating func arrived(_ hash: Hash32, from source: ConnectionID, now: Instant) {
        guard ends.count < Self.maxObservations, observations[hash] == nil else { return }
        observations[hash] = Observation(source: source)
        ends.append((hash, now + Self.window))
    }

    /// The probability that a peer lacks a transaction, or `guess` if the transaction isn't observed.
    func chance(that receiver: ConnectionID, lacks hash: Hash32, guess: Double) -> Double {
        let tally = observations[hash].flatMap { tallies[Route(source: $0.source, receiver: receiver)] } ?? (0, 0)
        return (tally.lacked + guess * Self.guessWeight) / (tally.total + Self.guessWeight)
    }

    /// Records the peers that a transaction is passed on to.
    mutating func sent(_ hash: Hash32, to receivers: [ConnectionID]) {
        observations[hash]?.receivers = receivers.map { ($0, false) }
    }

    /// Records that a peer has pushed or announced a transaction.
    mutating func offered(_ hash: Hash32, by connection: ConnectionID, now: Instant) {
        settle(now: now)
        guard !observations.isEmpty,
            let index = observations[hash]?.receivers.firstIndex(where: { $0.connection == connection })
        else { return }
        observations[hash]?.receivers[index].hasCrossed = true
    }

    /// Counts the observations whose window has ended.
    private mutating func settle(now: Instant) {
        while let (hash, end) = ends.first, end <= now {
            ends.removeFirst()
            guard let observation = observations.removeValue(forKey: hash) else { continue }
            for (receiver, hasCrossed) in observation.receivers {
                let route = Route(source: observation.source, receiver: receiver)
                let tally = tallies[route] ?? (0, 0)
                tallies[route] = (tally.lacked * Self.decay + (hasCrossed ? 0 : 1), tally.total * Self.decay + 1)
            }
        }
    }

    mutating func peerLeft(_ connection: ConnectionID) {
        tallies = tallies.filter { $0.key.source != connection && $0.key.receiver != connection }
        observations = observations.filter { $0.value.source != connection }
        for hash in observations.keys { observations[hash]?.receivers.removeAll { $0.connection == connection } }
    }
}
