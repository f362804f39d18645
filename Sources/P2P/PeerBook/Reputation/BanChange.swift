import StarlingAdmission
import StarlingDevP2P
import StarlingPrimitives
package import StarlingSansIO

/// An operator's change to the bans.
public enum BanChange: Sendable {
    /// Without a duration, the ban lasts until it is lifted.
    case ban(BanTarget, Duration?)
    /// Lifts manual and automatic bans, and clears the scores. A range includes all addresses in it.
    case lift(BanTarget)

    /// Returns why a change would have no effect, with the remedy; nil if it can be applied.
    package func obstacle(in book: PeerBook, now: Instant) -> String? {
        switch self {
        case .ban(.node(book.localID), _): return "that is this node's own ID"
        case .ban(.node(let id), _) where book.isOperatorPeer(id):
            return
                "\(id.short) is a static or trusted node; remove it with admin_removePeer and admin_removeTrustedPeer, and from this node's options"
        case .ban(let target, _):
            let isFull = book.manualBans.expiries.count { $0.value > now && $0.key != target } >= ManualBans.capacity
            return isFull ? "there are \(ManualBans.capacity) manual bans already; lift some, or ban a subnet" : nil
        case .lift(let target):
            if hasPenalty(target, book, now: now) { return nil }
            guard let wider = book.manualBans.active(now: now).first(where: { $0.target.covers(target) }) else {
                return "\(target) has no ban or score of its own; 'starling peers bans' lists the bans"
            }
            return "\(target) is part of the banned range \(wider.target); lift that one"
        }
    }

    /// Applies a change, unless it has an `obstacle`. A ban closes the target's connections.
    package func apply(to book: inout PeerBook, now: Instant) {
        guard obstacle(in: book, now: now) == nil else { return }
        book.manualBans.expiries = book.manualBans.expiries.filter { $0.value > now }
        switch self {
        case .ban(let target, let duration):
            book.manualBans.expiries[target] = duration.map { now + $0 } ?? .distantFuture
            for link in book.connections.all {
                guard let id = link.node, book.isBannedByOperator(id, at: link.endpoint.ip, now: now) else { continue }
                book.close(link.connection, .requested, event: .refused(id, .banned), now: now)
            }
        case .lift(.node(let id)):
            book.pardon(id, now: now)
            book.retry(id, now: now)
        case .lift(.range(let range)):
            book.manualBans.expiries = book.manualBans.expiries.filter { !BanTarget.range(range).covers($0.key) }
            book.standings.liftAddressBans(where: range.contains)
            book.subnetScores.clear(where: range.contains, now: now)
        }
    }

    private func hasPenalty(_ target: BanTarget, _ book: PeerBook, now: Instant) -> Bool {
        if book.manualBans.expiries.contains(where: { $0.value > now && target.covers($0.key) }) { return true }
        switch target {
        case .node(let id): return book.ban(of: id, now: now) != nil || book.score(of: id, now: now) > 0
        case .range(let range):
            return book.standings.addresses.contains { range.contains($0.key) && $0.value.until > now }
                || book.subnetScores.entries.contains { range.contains($0.key.first) && $0.value.clearAt > now }
        }
    }
}
