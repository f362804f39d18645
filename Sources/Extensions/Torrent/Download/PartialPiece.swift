import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Who has sent a piece, and so is to blame if it is corrupt.
enum PieceSource: Hashable, Sendable {
    case peer(Endpoint)
    case mirror(Int)
    /// Several senders, or blocks from before a restart.
    case unknown
}

/// A peer or a mirror that blocks are requested from.
struct Supplier: Sendable {
    enum ID: Hashable, Sendable {
        case peer(StreamID)
        case mirror(Int)
    }

    let id: ID
    let source: PieceSource
    let pieces: Bitfield

    init(_ peer: TorrentPeer) {
        id = .peer(peer.stream)
        source = .peer(peer.identity)
        pieces = peer.pieces
    }

    init(mirror: Int, pieces: Bitfield) {
        id = .mirror(mirror)
        source = .mirror(mirror)
        self.pieces = pieces
    }
}

/// A piece that is being downloaded. Its latest blocks are in memory, and the others in its partial file.
struct PartialPiece: Sendable {
    /// The pending requests for a block.
    private struct Requests: Equatable, Sendable {
        var peers: UInt16 = 0
        var mirrors: UInt16 = 0
    }

    let index: Int
    let started: Instant
    /// How often the piece failed its hash check without a single sender to blame.
    var failures: Int
    /// The supplier that is asked for its blocks. Others help only when they have nothing else to send.
    var owner: Supplier.ID?
    /// The received blocks that aren't queued for the disk yet, by number.
    var buffered: [Int: [UInt8]] = [:]
    private(set) var source: PieceSource?
    private(set) var lastActivity: Instant
    /// The number of pending requests to peers.
    private(set) var pendingCount: Int = 0
    /// The number of blocks that are neither received nor requested.
    private(set) var openCount: Int
    private(set) var receivedCount: Int
    private let length: Int
    /// Nil for a block that is received.
    private var requests: [Requests?]
    /// The blocks with a pending request.
    private var requested: Bitfield = Bitfield()
    /// No block before this one is open.
    private var firstOpen: Int = 0

    /// - Parameter stored: the blocks that were stored before a restart.
    init(index: Int, length: Int, failures: Int, stored: Bitfield = Bitfield(), now: Instant) {
        self.index = index
        self.length = length
        self.failures = failures
        started = now
        lastActivity = now
        requests = Array(repeating: Requests(), count: BlockRange.count(in: length))
        receivedCount = stored.count
        openCount = requests.count - stored.count
        source = stored.count > 0 ? .unknown : nil
        for block in stored.members { requests[block] = nil }
    }

    var isComplete: Bool { receivedCount == requests.count }

    var isIdle: Bool { requested.count == 0 }

    var hasFile: Bool { receivedCount > buffered.count }

    /// Whether only the owner is asked for blocks, so that another corrupt copy is likely to have one sender.
    ///
    /// An owner that sends less than a block per second can't hold up the piece. Each failure allows a slower owner.
    func isExclusive(now: Instant) -> Bool { now < started + .seconds(failures * (30 + receivedCount)) }

    /// The blocks that are requested and haven't arrived, in order.
    var pendingBlocks: [BlockRange] { requested.members.map(range) }

    /// Whether the supplier must download the whole piece again, so that a corrupt copy has one sender. This takes two
    /// failures, because in a busy swarm few unchokes last a whole piece.
    func restarts(for supplier: Supplier) -> Bool { failures > 1 && source != nil && source != supplier.source }

    /// Whether the supplier may continue this piece. A large one that would restart waits for its sender to unchoke again;
    /// otherwise seeds that take turns would never complete it.
    func isAvailable(to supplier: Supplier, now: Instant) -> Bool {
        guard owner == nil, openCount > 0, supplier.pieces[index] else { return false }
        let isLarge = receivedCount * BlockRange.maxLength >= 1 << 20
        return !restarts(for: supplier) || !isLarge || now >= lastActivity + .seconds(45)
    }

    func awaits(_ range: BlockRange) -> Bool { requested[range.number] }

    /// Requests the first open block, and the open ones that directly follow it, up to `limit`.
    mutating func requestOpen(from supplier: Supplier.ID, limit: Int = 1) -> [BlockRange] {
        guard let first = requests[firstOpen...].firstIndex(of: Requests()) else { return [] }
        firstOpen = first
        let run = (first..<requests.count).prefix(limit).prefix { requests[$0] == Requests() }.map(range)
        for block in run { request(block, from: supplier) }
        return run
    }

    /// Requests a pending block from a further peer. It takes the last one, which the first supplier would send last.
    mutating func requestDuplicate(from peer: TorrentPeer) -> BlockRange? {
        let block = requested.members.last { requests[$0]?.peers ?? 2 < 2 && !peer.pipeline.contains(range(of: $0)) }
        guard let range = block.map(range) else { return nil }
        request(range, from: .peer(peer.stream))
        return range
    }

    mutating func request(_ range: BlockRange, from supplier: Supplier.ID) {
        guard var counts = requests[range.number] else { return }
        if case .peer = supplier { counts.peers += 1 } else { counts.mirrors += 1 }
        update(range.number, to: counts)
    }

    mutating func cancel(_ range: BlockRange, from supplier: Supplier.ID) {
        guard var counts = requests[range.number] else { return }
        if case .peer = supplier {
            counts.peers -= min(1, counts.peers)
        } else {
            counts.mirrors -= min(1, counts.mirrors)
        }
        update(range.number, to: counts)
    }

    /// Stores a requested block, and returns the number of peers that were asked for it.
    mutating func store(_ data: ArraySlice<UInt8>, _ range: BlockRange, from sender: PieceSource, now: Instant) -> Int {
        guard let counts = requests[range.number], awaits(range) else { return 0 }
        update(range.number, to: nil)
        buffered[range.number] = Array(data)
        receivedCount += 1
        lastActivity = now
        source = source == nil || source == sender ? sender : .unknown
        return Int(counts.peers)
    }

    private mutating func update(_ block: Int, to new: Requests?) {
        let old = exchange(&requests[block], with: new)
        let isOpen = new == Requests()
        pendingCount += Int(new?.peers ?? 0) - Int(old?.peers ?? 0)
        if old == Requests() { openCount -= 1 }
        if isOpen {
            openCount += 1
            firstOpen = min(firstOpen, block)
        }
        requested[block] = new != nil && !isOpen
    }

    private func range(of block: Int) -> BlockRange {
        let offset = block * BlockRange.maxLength
        return BlockRange(piece: index, offset: offset, length: min(BlockRange.maxLength, length - offset))
    }
}
