import DevP2P
import NodeRecord
import PeerBook
import Primitives
import SansIO

/// Meets nodes that can't be dialed, through a peer that both have: asks for introductions, punches holes, and falls back on a relay.
///
///     A                    peer                    B
///                                 <--  Wait
///     Find        -->
///                 <--  Meet      Meet  -->
///     SYN, ping   ------------------------------>        each opens the sender's NAT for the other one
///                 <------------------------------  SYN, ping
///
/// Such a connection counts as inbound at both ends: a peer has chosen it, so it must not take a slot of the dialed ones.
struct Meetings: Sendable {
    private struct Meeting: Sendable {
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

    private static let maxMeetings = 16
    /// With fewer peers, a relay is used for strangers too.
    private static let fewPeers = 3
    /// The time between two requests for a stranger.
    private static let interval = Duration.seconds(2)

    /// Whether the node takes part in discovery. Otherwise it meets only the nodes that its operator has named.
    private let meetsStrangers: Bool
    private let privatePeers: Set<NodeID>
    private let punchTime: Duration
    private var introducers: [Peer] = []
    private var waiting = Waiting.nobody
    private var meetings: [Meeting] = []
    /// For the static peers that aren't connected.
    private var searches: [NodeID: Search] = [:]
    private var nextSearch: Instant?
    private var byIntroducer = Allowances<NodeID>(burst: 8, perSecond: 0.5)
    private var bySubnet = Allowances<Subnet>(burst: 3, perSecond: 1.0 / 30)

    init(meetsStrangers: Bool, privatePeers: Set<NodeID> = [], timeoutScale: Int = 1) {
        (self.meetsStrangers, self.privatePeers) = (meetsStrangers, privatePeers)
        punchTime = Reach.punchTime * timeoutScale
    }

    var deadline: Instant? { meetings.reduce(nextSearch) { .earliest($0, $1.ping ?? $1.end) } }

    var isWaiting: Bool { waiting != .nobody }

    /// Whether this node punches a hole for another one just now.
    func isMeeting(_ id: NodeID) -> Bool { meetings.contains { $0.contact.id == id } }

    func isPunching(_ endpoint: Endpoint) -> Bool { meetings.contains { $0.contact.tcpEndpoint == endpoint } }

    mutating func peerJoined(_ peer: Peer, _ out: inout Outbox<ReachEffect>, now: Instant) {
        // What a peer on the local network sees isn't the address outside.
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

    /// Whether this node connects to another one that a peer has named.
    func admits(_ id: NodeID, by peer: Peer, _ book: PeerBook) -> Bool {
        guard introducers.contains(peer), id != book.localID, !book.isConnected(id) else { return false }
        return book.isStatic(id) || book.isTrusted(id) || meetsStrangers && isWaiting && book.hasFreeSlot
    }

    mutating func introduced(
        _ other: Introduction, by peer: Peer, _ book: PeerBook, _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        let (ip, port) = (other.endpoint.ip, other.endpoint.port)
        let contact = NodeContact(publicKey: other.key, ip: ip, udpPort: other.udpPort, tcpPort: port)
        guard admits(contact.id, by: peer, book), book.ban(of: contact.id, now: now) == nil else { return }
        if let index = meetings.firstIndex(where: { $0.contact.id == contact.id }) {
            if other.relays, meetings[index].relay == nil { meetings[index].relay = peer }
            return
        }
        guard meetings.count < Self.maxMeetings, byIntroducer.take(of: peer.id, now: now) else { return }
        var meeting = Meeting(contact: contact, relay: other.relays ? peer : nil, end: now)
        if RelayRules.mayName(ip, port: port, from: peer.endpoint.ip), bySubnet.take(of: Subnet(ip), now: now) {
            out.append(.order(.punch(other.endpoint, other.key)))
            meeting.end = now + punchTime
            if other.udpPort > 1024 {
                out.append(.ping(contact))
                meeting.ping = now + .seconds(1)
            }
        }
        meetings.append(meeting)
    }

    /// - Parameter isReachable: nil while that isn't known.
    mutating func deadlineReached(
        _ book: PeerBook, isReachable: Bool?, random: inout NodeRandom, _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        for index in meetings.indices where meetings[index].ping ?? .distantFuture <= now {
            meetings[index].ping = nil
            out.append(.ping(meetings[index].contact))
        }
        for meeting in meetings where meeting.end <= now {
            let id = meeting.contact.id
            guard let relay = meeting.relay, !book.isConnected(id), book.isStatic(id) || book.peerCount < Self.fewPeers
            else { continue }
            out.append(.send(.open(id), to: relay.connection))
        }
        meetings.removeAll { $0.end <= now }
        guard let due = nextSearch, due <= now else { return }
        nextSearch = now + Self.interval
        let isLonely = meetsStrangers && isReachable == false && book.lacksPeers
        let wish: Waiting = isReachable == true ? .nobody : isLonely ? .anybody : .named
        if wish != waiting { for peer in introducers { out.append(.send(.wait(wish), to: peer.connection)) } }
        waiting = wish
        if isLonely, let peer = introducers.randomElement(using: &random) {
            out.append(.send(.find(nil), to: peer.connection))
        }
        searchStaticPeers(book, &out, now: now)
    }

    /// A plain dial has the first seconds.
    private mutating func searchStaticPeers(_ book: PeerBook, _ out: inout Outbox<ReachEffect>, now: Instant) {
        let former = searches
        searches = [:]
        for id in book.missingStaticPeers where !privatePeers.contains(id) {
            var search = former[id] ?? Search(next: now + Self.interval)
            if search.next <= now, !isMeeting(id) {
                for peer in introducers { out.append(.send(.find(id), to: peer.connection)) }
                search.next = now + .seconds(min(4 << min(search.count, 4), 60))
                search.count += 1
            }
            searches[id] = search
        }
    }
}
