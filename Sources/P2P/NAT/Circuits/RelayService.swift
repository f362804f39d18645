import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// A circuit relay, which forwards bytes between two peers that can't connect directly. It can't read them, because
/// they are a separate RLPx session.
///
/// It buffers nothing. Each direction of a circuit has a flow control window that only the receiver refills, so no peer
/// can congest another's connection.
struct RelayService: Sendable {
    static let maxReservations = 32
    static let maxReservationsPerSubnet = 4
    static let maxCircuits = 16
    /// Even with full windows, this many circuits don't congest a connection.
    static let maxCircuitsPerPeer = 4
    static let circuitSeconds = 1800
    static let circuitBytes = 64 << 20
    /// The traffic limits per sender subnet and in total.
    static let bytesPerHour = (subnet: 256 << 20, all: 2 << 30)

    private struct Circuit: Sendable {
        let number: UInt64
        let ends: [Peer]
        let until: Instant
        var bytes = 0
        /// The bytes that each end has sent and the other hasn't credited yet.
        var uncredited = [0, 0]
    }

    private var reservations: [Peer] = []
    private var circuits: [Circuit] = []
    private var subnets: KeyedRateLimiter<Subnet>
    private var all: TokenBucket
    private(set) var relayedBytes = 0

    init(now: Instant) {
        let (subnet, all) = (Double(Self.bytesPerHour.subnet), Double(Self.bytesPerHour.all))
        subnets = KeyedRateLimiter(burst: subnet, perSecond: subnet / 3600)
        self.all = TokenBucket(burst: all, perSecond: all / 3600, now: now)
    }

    var circuitCount: Int { circuits.count }
    var deadline: Instant? { circuits.first?.until }

    func isReserved(for peer: Peer) -> Bool { reservations.contains(peer) }

    /// Grants a reservation to a waiting peer if there is capacity, or revokes it when the peer stops waiting.
    mutating func set(_ waiting: Waiting, of peer: Peer, _ out: inout Outbox<ReachEffect>) {
        guard waiting != .nobody else { return reservations.removeAll { $0 == peer } }
        let neighbours = reservations.count { Subnet($0.endpoint.ip) == Subnet(peer.endpoint.ip) }
        guard !isReserved(for: peer), reservations.count < Self.maxReservations,
            neighbours < Self.maxReservationsPerSubnet
        else { return }
        reservations.append(peer)
        let limits = ReachMessage.reserved(seconds: UInt64(Self.circuitSeconds), bytes: UInt64(Self.circuitBytes))
        out.append(.send(limits, to: peer.connection))
    }

    mutating func peerLeft(_ peer: Peer, _ out: inout Outbox<ReachEffect>) {
        reservations.removeAll { $0 == peer }
        close(where: { $0.ends.contains(peer) }, &out)
    }

    /// - Parameter number: the circuit ID. It must be random, because two peers may relay for each other.
    mutating func open(
        _ number: UInt64, from requester: Peer, to peer: Peer, _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        let ends = [requester, peer]
        guard isReserved(for: peer), circuits.count < Self.maxCircuits,
            !circuits.contains(where: { $0.ends.allSatisfy(ends.contains) }),
            ends.allSatisfy({ end in circuits.count { $0.ends.contains(end) } < Self.maxCircuitsPerPeer })
        else { return }
        circuits.append(Circuit(number: number, ends: ends, until: now + .seconds(Self.circuitSeconds)))
        out.append(.send(.opened(circuit: number, peer.publicKey), to: requester.connection))
        out.append(.send(.opened(circuit: number, requester.publicKey), to: peer.connection))
    }

    /// - Parameter availableUploadBytes: what the node's upload limits allow now.
    mutating func forward(
        _ bytes: ArraySlice<UInt8>, on number: UInt64, from peer: Peer, availableUploadBytes: Int,
        _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        guard let (index, end) = find(number, peer) else { return }
        // A minimum cost accounts for the framing overhead of short messages.
        let cost = max(bytes.count, 256)
        circuits[index].bytes += cost
        circuits[index].uncredited[end] += bytes.count
        guard !bytes.isEmpty, circuits[index].uncredited[end] <= ReachMessage.window,
            circuits[index].bytes <= Self.circuitBytes, cost <= availableUploadBytes,
            subnets.take(Double(cost), of: Subnet(peer.endpoint.ip), now: now), all.take(Double(cost), now: now)
        else { return close(number, by: peer, &out) }
        relayedBytes += bytes.count
        out.append(.send(.data(circuit: number, bytes), to: circuits[index].ends[1 - end].connection))
    }

    mutating func credit(_ count: UInt32, on number: UInt64, from peer: Peer, _ out: inout Outbox<ReachEffect>) {
        guard let (index, end) = find(number, peer) else { return }
        guard count >= ReachMessage.maxData, count <= circuits[index].uncredited[1 - end] else {
            return close(number, by: peer, &out)
        }
        circuits[index].uncredited[1 - end] -= Int(count)
        out.append(.send(.credit(circuit: number, count), to: circuits[index].ends[1 - end].connection))
    }

    mutating func close(_ number: UInt64, by peer: Peer, _ out: inout Outbox<ReachEffect>) {
        close(where: { $0.number == number && $0.ends.contains(peer) }, &out)
    }

    mutating func deadlineReached(_ out: inout Outbox<ReachEffect>, now: Instant) {
        close(where: { $0.until <= now }, &out)
    }

    private func find(_ number: UInt64, _ peer: Peer) -> (circuit: Int, end: Int)? {
        guard let index = circuits.firstIndex(where: { $0.number == number }) else { return nil }
        return circuits[index].ends.firstIndex(of: peer).map { (index, $0) }
    }

    private mutating func close(where matches: (Circuit) -> Bool, _ out: inout Outbox<ReachEffect>) {
        for circuit in circuits where matches(circuit) {
            for end in circuit.ends { out.append(.send(.close(circuit: circuit.number), to: end.connection)) }
        }
        circuits.removeAll(where: matches)
    }
}
