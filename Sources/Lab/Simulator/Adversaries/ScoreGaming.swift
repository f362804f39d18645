package import StarlingDevP2P
import StarlingEthWire
import StarlingPeerBook
package import StarlingSansIO

/// Alternates between perfect behaviour, which earns it protected slots and good positions in the meshes, and relaying
/// nothing. All the attacker's nodes switch at the same moments.
///
/// During an attack it announces content that it never delivers. It knows the reputation rules
/// (docs/reference/reputation.md), and behaves well towards any peer that would ignore it after one more offence.
package struct ScoreGaming: Behaviour {
    private let calm: Duration
    private let attack: Duration
    private let start: Instant
    /// Its estimate of the penalty points that each peer has recorded against it.
    private var debts: [ConnectionID: Debt] = [:]

    /// Points that decay like those of `ReputationTable`.
    private struct Debt {
        var points = 0.0
        var since: Instant
    }

    /// From this score on, a peer ignores it.
    private static let ceiling = Double(ReputationTable.standard[.ignoreAt])
    private static let secondsPerPoint = Double(ReputationTable.standard[.pointSeconds])
    /// The penalty points for an unanswered request or a broken promise, whichever is higher.
    private static let price = Double(
        max(ReputationTable.standard[.requestTimeout].points, ReputationTable.standard[.brokenPromise].points))
    /// The maximum number of connections whose points are remembered.
    private static let maxDebts = 1_024

    /// - Parameter start: the start of the first calm phase. Attack and calm phases alternate from then on.
    package init(calm: Duration = .seconds(40), attack: Duration = .seconds(20), start: Instant) {
        self.calm = calm
        self.attack = attack
        self.start = start
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        guard isAttacking(outgoing.now) else { return [outgoing.message] }
        switch outgoing.ethID {
        // Announcing instead of pushing is no offence. Whether to respond is decided when the request arrives.
        case .transactions?: return outgoing.announcement.map { [$0] } ?? []
        case .newBlock?: return []
        case let id? where id.isContent: return incur(outgoing) ? [] : [outgoing.message]
        case nil where outgoing.isContent:
            guard incur(outgoing) else { return [outgoing.message] }
            return outgoing.announcement.map { [$0] } ?? []
        default: return [outgoing.message]
        }
    }

    private func isAttacking(_ now: Instant) -> Bool {
        let round = (calm + attack).nanoseconds
        let elapsed = (now - start).nanoseconds
        return elapsed >= 0 && elapsed % max(1, round) >= calm.nanoseconds
    }

    /// Returns whether it can withhold one more message without being ignored. If so, adds the penalty to its estimate.
    private mutating func incur(_ outgoing: OutgoingMessage) -> Bool {
        func remaining(_ debt: Debt) -> Double {
            max(0, debt.points - (outgoing.now - debt.since).inSeconds / Self.secondsPerPoint)
        }
        if debts[outgoing.connection] == nil, debts.count >= Self.maxDebts {
            debts = debts.filter { remaining($0.value) > 0 }
            guard debts.count < Self.maxDebts else { return false }
        }
        let points = (debts[outgoing.connection].map(remaining) ?? 0) + Self.price
        guard points < Self.ceiling else { return false }
        debts[outgoing.connection] = Debt(points: points, since: outgoing.now)
        return true
    }
}
