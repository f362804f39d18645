import StarlingDevP2P
import StarlingSansIO

/// The exchange of one payload with the peers of its channel: which pieces to push, announce and request.
struct PieceTransfer: Sendable {
    /// A peer's part in the transfer.
    struct Member: Sendable {
        let connection: ConnectionID
        /// The round-trip time in nanoseconds.
        let roundTrip: Int64
        /// The pieces that are pushed to the peer as they arrive.
        var stripes: PieceSet
        /// The pieces that the peer has announced or sent.
        var available: PieceSet = []
        var sent: PieceSet = []
        /// The pieces that were requested from the peer and that it hasn't sent.
        var requested: PieceSet = []
        /// When the peer counts as stalled, unless it sends a requested piece first.
        var timeout: Instant?
        var isStalled: Bool = false

        var isNear: Bool { roundTrip <= PieceTransfer.nearRoundTrip }
    }

    /// Arrivals are batched for this long before they are announced.
    private static let haveDelay: Duration = .milliseconds(3)
    /// The publisher delays its announcement by this much per piece, so that its peers fetch from each other first.
    private static let publisherDelayPerPiece: Duration = .milliseconds(3)
    /// How long a peer may send none of the requested pieces, in addition to its round-trip time.
    private static let stallTimeout: Duration = .milliseconds(400)
    /// The largest round-trip time of a near peer, in nanoseconds. Requests to near peers are cheap.
    private static let nearRoundTrip: Int64 = 30_000_000
    /// The largest round-trip time of a peer that gets pieces outside its stripes in the first two hops, in
    /// nanoseconds.
    private static let earlyRoundTrip: Int64 = 80_000_000
    /// The maximum number of pieces for which stripes are pushed to near peers. In larger payloads bandwidth dominates,
    /// and duplicates cost near peers more than requests do.
    private static let maxNearStripedCount: Int = 32
    /// The round-trip time in nanoseconds that adds one piece to a request window. The base window is two pieces.
    private static let windowStep: Int64 = 8_000_000

    let id: TopicMessageID
    private let all: PieceSet
    private let started: Instant
    /// The first index to request. It differs between nodes, so that they fetch different pieces first.
    private let offset: Int
    /// In ascending order of round-trip time.
    private var members: [Member]
    private var stored: PieceSet = []
    /// When each piece was first announced by any peer.
    private var firstOffered: [Instant]
    /// The number of links that each stored piece has crossed, as claimed by its sender.
    private var hops: [UInt8]
    private var haveDeadline: Instant?
    private var requestDeadline: Instant?

    init(id: TopicMessageID, count: Int, members: [Member], offset: Int, now: Instant) {
        (self.id, self.members, self.offset, started) = (id, members, offset, now)
        all = PieceSet(first: count)
        hops = Array(repeating: 0, count: count)
        firstOffered = Array(repeating: .distantFuture, count: count)
    }

    var isComplete: Bool { stored == all }

    var deadline: Instant? { .earliest(haveDeadline, requestDeadline) }

    func lacks(_ index: Int) -> Bool { all.subtracting(stored).contains(index) }

    /// Starts sending a payload that this node publishes, one copy to each latency class. Near peers come first, then
    /// the larger classes, which lead to more nodes.
    mutating func publish(mayPush: Bool, now: Instant, _ actions: inout [PieceAction]) {
        stored = all
        haveDeadline = mayPush ? now + Self.publisherDelayPerPiece * all.count : now
        guard mayPush else { return }
        let stripes: [PieceSet] = PieceStripes.assign(roundTrips: members.map { .nanoseconds($0.roundTrip) })
        let order: [(rank: Int, place: Int)] = members.indices.map { (members[$0].isNear ? 0 : stripes[$0].count, $0) }
        for (_, place) in order.sorted(by: <) { send(stripes[place], to: place, &actions) }
    }

    /// Handles a peer's copy of the manifest, and adds the peer if it has subscribed since the transfer began.
    ///
    /// A far peer whose copy arrives within one round trip didn't learn of the payload from this node. Its region has
    /// another source, so nothing more is pushed to it.
    mutating func receivedManifest(from peer: Member, now: Instant) {
        guard let place = place(of: peer.connection) else {
            members.insert(peer, at: members.firstIndex { $0.roundTrip > peer.roundTrip } ?? members.count)
            if !stored.isEmpty { haveDeadline = haveDeadline ?? now }
            return
        }
        guard !members[place].isNear, now <= started + .nanoseconds(members[place].roundTrip) else { return }
        members[place].stripes = []
    }

    /// Handles a piece that matches the manifest, or a duplicate.
    mutating func receivedPiece(
        _ index: Int, hops: UInt8, from peer: ConnectionID, mayPush: Bool, now: Instant, _ actions: inout [PieceAction]
    ) {
        let piece = all.intersection([index])
        if let place = place(of: peer) {
            members[place].available.formUnion(piece)
            if members[place].requested.contains(index) {
                members[place].requested.remove(index)
                members[place].timeout = now + .nanoseconds(members[place].roundTrip) + Self.stallTimeout
                members[place].isStalled = false
            }
        }
        if lacks(index) {
            stored.formUnion(piece)
            haveDeadline = haveDeadline ?? now + Self.haveDelay
            self.hops[index] = min(hops, .max - 1) + 1
            for place in members.indices where mayPush && pushes(index, to: place) {
                send(piece.subtracting(members[place].available), to: place, &actions)
            }
        }
        request(now: now, &actions)
    }

    mutating func receivedHave(
        _ pieces: PieceSet, from peer: ConnectionID, now: Instant, _ actions: inout [PieceAction]
    ) {
        guard let place = place(of: peer) else { return }
        members[place].available.formUnion(pieces.intersection(all))
        let useful: PieceSet = pieces.intersection(all).subtracting(stored)
        guard !useful.isEmpty else { return }
        for index in useful { firstOffered[index] = min(firstOffered[index], now) }
        request(now: now, &actions)
    }

    mutating func receivedWant(_ pieces: PieceSet, from peer: ConnectionID, _ actions: inout [PieceAction]) {
        if let place = place(of: peer) { send(pieces, to: place, &actions) }
    }

    mutating func remove(_ peer: ConnectionID, now: Instant, _ actions: inout [PieceAction]) {
        members.removeAll { $0.connection == peer }
        request(now: now, &actions)
    }

    mutating func deadlineReached(now: Instant, _ actions: inout [PieceAction]) {
        if let due = haveDeadline, due <= now {
            haveDeadline = nil
            let receivers: [Member] = members.filter { !stored.isSubset(of: $0.available.union($0.sent)) }
            if !receivers.isEmpty { actions.append(.have(id, stored, to: receivers.map(\.connection))) }
        }
        if let due = requestDeadline, due <= now { request(now: now, &actions) }
    }

    private func place(of peer: ConnectionID) -> Int? { members.firstIndex { $0.connection == peer } }

    /// Whether a new piece is pushed to a peer. Close to the publisher almost no copy is a duplicate, so the first hop
    /// also pushes to all nearby peers, and the second hop to half of them.
    private func pushes(_ index: Int, to place: Int) -> Bool {
        let usesStripes: Bool = !members[place].isNear || all.count <= Self.maxNearStripedCount
        if usesStripes, members[place].stripes.contains(index) { return true }
        guard members[place].roundTrip <= Self.earlyRoundTrip else { return false }
        return hops[index] == 1 || hops[index] == 2 && (index + place + offset).isMultiple(of: 2)
    }

    /// Sends stored pieces. A peer gets each piece at most once, which bounds what its requests can cost.
    private mutating func send(_ pieces: PieceSet, to place: Int, _ actions: inout [PieceAction]) {
        let unsent: PieceSet = pieces.intersection(stored).subtracting(members[place].sent)
        members[place].sent.formUnion(unsent)
        for index in unsent {
            actions.append(.piece(id, index: index, hops: hops[index], to: members[place].connection))
        }
    }

    /// Requests missing pieces, each from the nearest peer that has it and has capacity in its request window.
    private mutating func request(now: Instant, _ actions: inout [PieceAction]) {
        requestDeadline = nil
        guard !isComplete else { return }
        for place in members.indices where !members[place].requested.isSubset(of: stored) {
            if let timeout = members[place].timeout, timeout <= now { members[place].isStalled = true }
        }
        for place in members.indices where !members[place].available.isSubset(of: stored) {
            let wanted: PieceSet = select(from: members[place], now: now)
            if !wanted.isEmpty {
                if members[place].requested.isSubset(of: stored) {
                    members[place].timeout = now + .nanoseconds(members[place].roundTrip) + Self.stallTimeout
                }
                members[place].requested.formUnion(wanted)
                actions.append(.want(id, wanted, to: members[place].connection))
            }
            guard !members[place].isStalled, !members[place].requested.isSubset(of: stored) else { continue }
            requestDeadline = .earliest(requestDeadline, members[place].timeout)
        }
    }

    /// Chooses the pieces to request from a peer now, and schedules a later attempt for those that may still be pushed.
    private mutating func select(from member: Member, now: Instant) -> PieceSet {
        var candidates: PieceSet = member.available.subtracting(stored).subtracting(member.requested)
        guard !candidates.isEmpty else { return [] }
        // A pending request is duplicated only if its peer has stalled, or is much farther away.
        for other in members where !other.isStalled && other.roundTrip <= member.roundTrip * 2 + Self.nearRoundTrip {
            candidates = candidates.subtracting(other.requested)
        }
        let window: Int = 2 + Int(member.roundTrip / Self.windowStep)
        var capacity: Int = window - member.requested.subtracting(stored).count
        let requestDelay: Duration = member.isNear ? .zero : .nanoseconds(member.roundTrip / 4)
        var wanted: PieceSet = []
        for index in candidates.members(from: offset) where capacity > 0 {
            let due: Instant = firstOffered[index] + requestDelay
            if due <= now {
                wanted.insert(index)
                capacity -= 1
            } else {
                requestDeadline = .earliest(requestDeadline, due)
            }
        }
        return wanted
    }
}
