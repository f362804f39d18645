import DevP2P
import NodeRecord
import Primitives
package import SansIO
import StarlingAdmission

/// An operator's change to the bans.
package enum BanChange: Sendable {
    /// Without a duration, the ban lasts until it is lifted.
    case ban(BanTarget, Duration?)
    /// Lifts manual and automatic bans, and clears the scores. A range includes all addresses in it.
    case lift(BanTarget)
}

// The operator's bans. Like automatic ones, they never apply to static and trusted nodes.
extension PeerBook {
    static var maxManualBans: Int { 1_024 }

    /// The operator's bans, ordered by expiry, which is `distantFuture` for a permanent one.
    package func manualBans(now: Instant) -> [(target: BanTarget, until: Instant)] {
        manualBans.filter { $0.value > now }.map { ($0.value, "\($0.key)", $0.key) }
            .sorted { ($0.0, $0.1) < ($1.0, $1.1) }.map { ($0.2, $0.0) }
    }

    /// Returns why a change would have no effect, with the remedy; nil if it can be applied.
    package func obstacle(to change: BanChange, now: Instant) -> String? {
        switch change {
        case .ban(.node(localID), _): return "that is this node's own ID"
        case .ban(.node(let id), _) where isOperatorPeer(id):
            return
                "\(id.short) is a static or trusted node; remove it with admin_removePeer and admin_removeTrustedPeer, and from this node's options"
        case .ban(let target, _):
            let isFull = manualBans.count { $0.value > now && $0.key != target } >= Self.maxManualBans
            return isFull ? "there are \(Self.maxManualBans) manual bans already; lift some, or ban a subnet" : nil
        case .lift(let target):
            if hasPenalty(target, now: now) { return nil }
            guard let wider = manualBans(now: now).first(where: { $0.target.covers(target) }) else {
                return "\(target) has no ban or score of its own; 'starling peers bans' lists the bans"
            }
            return "\(target) is part of the banned range \(wider.target); lift that one"
        }
    }

    /// Applies a change, unless it has an `obstacle`. A ban closes the target's connections.
    package mutating func apply(_ change: BanChange, now: Instant) {
        guard obstacle(to: change, now: now) == nil else { return }
        manualBans = manualBans.filter { $0.value > now }
        switch change {
        case .ban(let target, let duration):
            manualBans[target] = duration.map { now + $0 } ?? .distantFuture
            for link in connections.all {
                guard let id = link.node, isBannedByOperator(id, at: link.endpoint.ip, now: now) else { continue }
                close(link.connection, .requested, event: .refused(id, .banned), now: now)
            }
        case .lift(.node(let id)):
            pardon(id, now: now)
            retry(id, now: now)
        case .lift(.range(let range)):
            manualBans = manualBans.filter { !BanTarget.range(range).covers($0.key) }
            standings.liftAddressBans(where: range.contains)
            subnetScores.clear(where: range.contains, now: now)
        }
    }

    func isBannedByOperator(_ id: NodeID?, at ip: IPAddress?, now: Instant) -> Bool {
        manualBans.contains { $0.value > now && $0.key.matches(id, at: ip) } && id.map(isOperatorPeer) != true
    }

    private func hasPenalty(_ target: BanTarget, now: Instant) -> Bool {
        if manualBans.contains(where: { $0.value > now && target.covers($0.key) }) { return true }
        switch target {
        case .node(let id): return ban(of: id, now: now) != nil || score(of: id, now: now) > 0
        case .range(let range):
            return standings.addresses.contains { range.contains($0.key) && $0.value.until > now }
                || subnetScores.entries.contains { range.contains($0.key.first) && $0.value.clearAt > now }
        }
    }
}
