import DevP2P
import NodeRecord
import Primitives
import SansIO

/// Introduces peers to each other, so that they can dial each other at the same time.
///
/// It names a peer only at the address that its connection comes from, and only if the peer has asked or waits.
struct Introducer: Sendable {
    private struct Guest: Sendable {
        let peer: Peer
        var waiting = Waiting.nobody
        var questions: TokenBucket
        /// How often others may make it dial.
        var calls: TokenBucket
    }

    /// In the order of their arrival.
    private var guests: [Guest] = []

    mutating func peerJoined(_ peer: Peer, now: Instant) {
        guests.append(
            Guest(
                peer: peer, questions: TokenBucket(burst: 16, perSecond: 1, now: now),
                calls: TokenBucket(burst: 8, perSecond: 0.5, now: now)))
    }

    mutating func peerLeft(_ peer: Peer) { guests.removeAll { $0.peer == peer } }

    mutating func set(_ waiting: Waiting, of peer: Peer) {
        if let index = guests.firstIndex(where: { $0.peer == peer }) { guests[index].waiting = waiting }
    }

    /// The peer that another one asks for; nil if it doesn't wait, or if one of them has used up its share.
    ///
    /// - Parameter id: nil for any peer that the asker can dial.
    mutating func find(_ id: NodeID?, for asker: Peer, random: inout NodeRandom, now: Instant) -> Peer? {
        guard let own = guests.firstIndex(where: { $0.peer == asker }), guests[own].questions.take(now: now) else {
            return nil
        }
        let fitting = guests.indices.filter { index in
            let (other, ip) = (guests[index], asker.endpoint.ip)
            guard other.peer.id != asker.id, RelayRules.mayRelay(other.peer.endpoint.ip, from: ip),
                RelayRules.mayRelay(ip, from: other.peer.endpoint.ip)
            else { return false }
            if let id { return other.peer.id == id && other.waiting != .nobody }
            return other.waiting == .anybody && other.peer.endpoint.ip.isV4 == ip.isV4 && other.peer.endpoint.ip != ip
        }
        guard let index = fitting.randomElement(using: &random), guests[index].calls.take(now: now) else { return nil }
        return guests[index].peer
    }
}
