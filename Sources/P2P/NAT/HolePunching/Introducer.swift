import StarlingDevP2P
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Introduces peers to each other, so that they can dial each other at the same time.
///
/// It reveals only the source address of a peer's connection, and only if that peer made the request or is waiting.
struct Introducer: Sendable {
    private struct Client: Sendable {
        let peer: Peer
        var waiting = Waiting.nobody
        var requests: TokenBucket
        /// Limits how often others can make it dial.
        var introductions: TokenBucket
    }

    /// In the order of their arrival.
    private var clients: [Client] = []

    mutating func peerJoined(_ peer: Peer, now: Instant) {
        clients.append(
            Client(
                peer: peer, requests: TokenBucket(burst: 16, perSecond: 1, now: now),
                introductions: TokenBucket(burst: 8, perSecond: 0.5, now: now)))
    }

    mutating func peerLeft(_ peer: Peer) { clients.removeAll { $0.peer == peer } }

    mutating func set(_ waiting: Waiting, of peer: Peer) {
        if let index = clients.firstIndex(where: { $0.peer == peer }) { clients[index].waiting = waiting }
    }

    /// Returns the peer to introduce to the requester; nil if none is waiting, or if either has exceeded its rate
    /// limit.
    ///
    /// - Parameter id: nil for any peer that the requester can dial.
    mutating func find(_ id: NodeID?, for requester: Peer, random: inout NodeRandom, now: Instant) -> Peer? {
        guard let own = clients.firstIndex(where: { $0.peer == requester }), clients[own].requests.take(now: now) else {
            return nil
        }
        let eligible = clients.indices.filter { index in
            let (other, ip) = (clients[index], requester.endpoint.ip)
            guard other.peer.id != requester.id, RelayRules.mayRelay(other.peer.endpoint.ip, from: ip),
                RelayRules.mayRelay(ip, from: other.peer.endpoint.ip)
            else { return false }
            if let id { return other.peer.id == id && other.waiting != .nobody }
            return other.waiting == .anybody && other.peer.endpoint.ip.isV4 == ip.isV4 && other.peer.endpoint.ip != ip
        }
        guard let index = eligible.randomElement(using: &random), clients[index].introductions.take(now: now) else {
            return nil
        }
        return clients[index].peer
    }
}
