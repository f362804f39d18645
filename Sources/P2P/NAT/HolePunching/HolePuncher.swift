import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

/// Connects to nodes that can't be dialed directly, through a common peer: requests introductions, punches holes, and
/// falls back to a relay.
///
///     A                    peer                    B
///                                 <--  Wait
///     Find        -->
///                 <--  Meet      Meet  -->
///     SYN, ping   ------------------------------>        each opens the sender's NAT for the other one
///                 <------------------------------  SYN, ping
///
/// Such a connection counts as inbound at both ends: a peer chose it, so it must not take an outbound slot.
struct HolePuncher: Sendable {
    private struct Attempt: Sendable {
        let contact: NodeContact
        /// The peer that would relay.
        var relay: Peer?
        /// When to ping again: the first ping may have come before the other NAT was open.
        var ping: Instant?
        var end: Instant
    }

    private struct Search: Sendable {
        var next: Instant
        var count = 0
    }

    private static let maxAttempts = 16
    /// With fewer peers than this, a relay is also used for nodes that aren't static.
    private static let fewPeers = 3
    /// The time between two requests for an introduction to any node.
    private static let interval = Duration.seconds(2)

    /// Whether the node takes part in discovery. Otherwise it accepts introductions only to static and trusted nodes.
    private let isDiscovering: Bool
    private let privatePeers: Set<NodeID>
    private let punchTime: Duration
    private var introducers: [Peer] = []
    private var waiting = Waiting.nobody
    private var attempts: [Attempt] = []
    /// The Find schedule of each static peer that isn't connected.
    private var searches: [NodeID: Search] = [:]
    private var nextSearch: Instant?
    private var byIntroducer = KeyedRateLimiter<NodeID>(burst: 8, perSecond: 0.5)
    private var bySubnet = KeyedRateLimiter<Subnet>(burst: 3, perSecond: 1.0 / 30)

    init(isDiscovering: Bool, privatePeers: Set<NodeID> = [], timeoutScale: Int = 1) {
        (self.isDiscovering, self.privatePeers) = (isDiscovering, privatePeers)
        punchTime = Reach.punchTime * timeoutScale
    }

    var deadline: Instant? { attempts.reduce(nextSearch) { .earliest($0, $1.ping ?? $1.end) } }

    var isWaiting: Bool { waiting != .nobody }

    /// Whether hole punching to the node is in progress.
    func hasAttempt(_ id: NodeID) -> Bool { attempts.contains { $0.contact.id == id } }

    func isPunching(_ endpoint: Endpoint) -> Bool { attempts.contains { $0.contact.tcpEndpoint == endpoint } }

    mutating func peerJoined(_ peer: Peer, _ out: inout Outbox<ReachEffect>, now: Instant) {
        // A peer on the local network doesn't see this node's external address.
        guard !peer.endpoint.ip.isLAN else { return }
        introducers.append(peer)
        if isWaiting { out.append(.send(.wait(waiting), to: peer.connection)) }
        if introducers.count == 1 { searches = [:] }
        nextSearch = nextSearch ?? now
    }

    mutating func peerLeft(_ peer: Peer) {
        introducers.removeAll { $0 == peer }
        if introducers.isEmpty { nextSearch = nil }
    }

    /// Whether this node accepts a peer's introduction to another node.
    func admits(_ id: NodeID, by peer: Peer, _ book: PeerBook) -> Bool {
        guard introducers.contains(peer), id != book.localID, !book.isConnected(id) else { return false }
        return book.isStatic(id) || book.isTrusted(id) || isDiscovering && isWaiting && book.hasFreeSlot
    }

    mutating func introduced(
        _ other: Introduction, by peer: Peer, _ book: PeerBook, _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        let (ip, port) = (other.endpoint.ip, other.endpoint.port)
        let contact = NodeContact(publicKey: other.key, ip: ip, udpPort: other.udpPort, tcpPort: port)
        guard admits(contact.id, by: peer, book), book.ban(of: contact.id, now: now) == nil else { return }
        if let index = attempts.firstIndex(where: { $0.contact.id == contact.id }) {
            if other.relays, attempts[index].relay == nil { attempts[index].relay = peer }
            return
        }
        guard attempts.count < Self.maxAttempts, byIntroducer.take(of: peer.id, now: now) else { return }
        var attempt = Attempt(contact: contact, relay: other.relays ? peer : nil, end: now)
        if RelayRules.mayName(ip, port: port, from: peer.endpoint.ip), bySubnet.take(of: Subnet(ip), now: now) {
            out.append(.order(.punch(other.endpoint, other.key)))
            attempt.end = now + punchTime
            if other.udpPort > 1024 {
                out.append(.ping(contact))
                attempt.ping = now + .seconds(1)
            }
        }
        attempts.append(attempt)
    }

    /// - Parameter isReachable: nil while that isn't known.
    mutating func deadlineReached(
        _ book: PeerBook, isReachable: Bool?, random: inout NodeRandom, _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        for index in attempts.indices where attempts[index].ping ?? .distantFuture <= now {
            attempts[index].ping = nil
            out.append(.ping(attempts[index].contact))
        }
        for attempt in attempts where attempt.end <= now {
            let id = attempt.contact.id
            guard let relay = attempt.relay, !book.isConnected(id), book.isStatic(id) || book.peerCount < Self.fewPeers
            else { continue }
            out.append(.send(.open(id), to: relay.connection))
        }
        attempts.removeAll { $0.end <= now }
        guard let due = nextSearch, due <= now else { return }
        nextSearch = now + Self.interval
        let needsPeers = isDiscovering && isReachable == false && book.lacksPeers
        let desired: Waiting = isReachable == true ? .nobody : needsPeers ? .anybody : .named
        if desired != waiting { for peer in introducers { out.append(.send(.wait(desired), to: peer.connection)) } }
        waiting = desired
        if needsPeers, let peer = introducers.randomElement(using: &random) {
            out.append(.send(.find(nil), to: peer.connection))
        }
        searchStaticPeers(book, &out, now: now)
    }

    /// Requests introductions to the missing static peers, after giving a direct dial a few seconds to succeed.
    private mutating func searchStaticPeers(_ book: PeerBook, _ out: inout Outbox<ReachEffect>, now: Instant) {
        let former = searches
        searches = [:]
        for id in book.missingStaticPeers where !privatePeers.contains(id) {
            var search = former[id] ?? Search(next: now + Self.interval)
            if search.next <= now, !hasAttempt(id) {
                for peer in introducers { out.append(.send(.find(id), to: peer.connection)) }
                search.next = now + .seconds(min(4 << min(search.count, 4), 60))
                search.count += 1
            }
            searches[id] = search
        }
    }
}
