import DevP2P
import Primitives
import SansIO

/// Passes bytes between two peers that can't connect. It can't read them: they are an RLPx session of their own.
///
/// It queues nothing. Each direction of a circuit has a window, which only its receiver refills, so no peer can fill the connection of
/// another one.
struct RelayService: Sendable {
    static let maxReservations = 32
    static let maxReservationsPerSubnet = 4
    static let maxCircuits = 16
    /// With full windows that is less than makes a connection congested.
    static let maxCircuitsPerPeer = 4
    static let circuitSeconds = 1800
    static let circuitBytes = 64 << 20
    /// Of the subnet of a sender, and of all.
    static let bytesPerHour = (subnet: 256 << 20, all: 2 << 30)

    private struct Circuit: Sendable {
        let number: UInt64
        let ends: [Peer]
        let until: Instant
        var bytes = 0
        /// What each end has sent and the other one hasn't credited.
        var unconfirmed = [0, 0]
    }

    private var reservations: [Peer] = []
    private var circuits: [Circuit] = []
    private var subnets: Allowances<Subnet>
    private var all: TokenBucket
    private(set) var relayedBytes = 0

    init(now: Instant) {
        let (subnet, all) = (Double(Self.bytesPerHour.subnet), Double(Self.bytesPerHour.all))
        subnets = Allowances(burst: subnet, perSecond: subnet / 3600)
        self.all = TokenBucket(burst: all, perSecond: all / 3600, now: now)
    }

    var circuitCount: Int { circuits.count }
    var deadline: Instant? { circuits.first?.until }

    func isReserved(for peer: Peer) -> Bool { reservations.contains(peer) }

    /// A peer has a reservation while it waits, if there is room.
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

    /// - Parameter number: a random one, because two peers may relay for each other.
    mutating func open(
        _ number: UInt64, from asker: Peer, to peer: Peer, _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        let ends = [asker, peer]
        guard isReserved(for: peer), circuits.count < Self.maxCircuits,
            !circuits.contains(where: { $0.ends.allSatisfy(ends.contains) }),
            ends.allSatisfy({ end in circuits.count { $0.ends.contains(end) } < Self.maxCircuitsPerPeer })
        else { return }
        circuits.append(Circuit(number: number, ends: ends, until: now + .seconds(Self.circuitSeconds)))
        out.append(.send(.opened(circuit: number, peer.publicKey), to: asker.connection))
        out.append(.send(.opened(circuit: number, asker.publicKey), to: peer.connection))
    }

    /// - Parameter availableUploadBytes: what the node's upload limits allow now.
    mutating func pass(
        _ bytes: ArraySlice<UInt8>, on number: UInt64, from peer: Peer, availableUploadBytes: Int,
        _ out: inout Outbox<ReachEffect>, now: Instant
    ) {
        guard let (index, end) = find(number, peer) else { return }
        // Short messages cost their frames.
        let cost = max(bytes.count, 256)
        circuits[index].bytes += cost
        circuits[index].unconfirmed[end] += bytes.count
        guard !bytes.isEmpty, circuits[index].unconfirmed[end] <= ReachMessage.window,
            circuits[index].bytes <= Self.circuitBytes, cost <= availableUploadBytes,
            subnets.take(Double(cost), of: Subnet(peer.endpoint.ip), now: now), all.take(Double(cost), now: now)
        else { return close(number, by: peer, &out) }
        relayedBytes += bytes.count
        out.append(.send(.data(circuit: number, bytes), to: circuits[index].ends[1 - end].connection))
    }

    mutating func credit(_ count: UInt32, on number: UInt64, from peer: Peer, _ out: inout Outbox<ReachEffect>) {
        guard let (index, end) = find(number, peer) else { return }
        guard count >= ReachMessage.maxData, count <= circuits[index].unconfirmed[1 - end] else {
            return close(number, by: peer, &out)
        }
        circuits[index].unconfirmed[1 - end] -= Int(count)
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
