import Primitives
import SansIO
import StarlingSockets

/// Who has sent a piece, and so is to blame if it is corrupt.
enum PieceSource: Hashable, Sendable {
    case peer(Endpoint)
    case severalPeers
    case mirror(Int)
}

/// A piece that is being downloaded from peers.
struct PartialPiece: Sendable {
    let index: Int
    let started: Instant
    /// The number of its copies from several peers that were corrupt.
    var failures: Int
    /// The peer that is asked for its blocks. Others help only when they have nothing else to send.
    private(set) var owner: StreamID?
    private(set) var bytes: [UInt8]
    private(set) var source: PieceSource?
    private(set) var lastActivity: Instant
    private(set) var pendingCount: Int = 0
    /// The number of blocks that are neither received nor requested.
    private(set) var openCount: Int
    private var missingCount: Int
    /// The pending requests for each block; nil once it is received.
    private var requests: [UInt8?]
    /// No block before this one is open.
    private var firstOpen: Int = 0

    init(index: Int, length: Int, failures: Int, now: Instant) {
        (self.index, self.failures, started, lastActivity) = (index, failures, now, now)
        bytes = [UInt8](repeating: 0, count: length)
        requests = [UInt8?](repeating: 0, count: (length - 1) / BlockRange.maxLength + 1)
        (openCount, missingCount) = (requests.count, requests.count)
    }

    var isComplete: Bool { missingCount == 0 }

    /// Whether only the owner is asked for blocks, so that another corrupt copy is likely to have one sender.
    var isExclusive: Bool { failures > 0 }

    /// Whether a new owner starts over. One failure isn't enough, because in a busy swarm few unchokes last a whole piece.
    private var restarts: Bool { failures > 1 }

    /// Whether the peer may continue this piece. A large one that would restart waits for its sender to unchoke again;
    /// otherwise seeds that take turns would never complete it.
    func isAvailable(to peer: TorrentPeer, now: Instant) -> Bool {
        guard owner == nil, openCount > 0, peer.pieces[index] else { return false }
        let isLarge: Bool = (requests.count - missingCount) * BlockRange.maxLength >= 1 << 20
        return !restarts || !isLarge || source == .peer(peer.identity) || now >= lastActivity + .seconds(45)
    }

    mutating func assign(to peer: TorrentPeer, now: Instant) {
        if restarts, let source, source != .peer(peer.identity) {
            self = PartialPiece(index: index, length: bytes.count, failures: failures, now: now)
        }
        owner = peer.stream
    }

    mutating func abandon(by stream: StreamID) { if owner == stream { owner = nil } }

    /// Requests the first open block.
    mutating func requestOpen() -> BlockRange? {
        guard let block = requests[firstOpen...].firstIndex(of: 0) else { return nil }
        firstOpen = block
        return request(block)
    }

    /// Requests a block a second time. It takes the last one, which the first peer would send last.
    mutating func requestDuplicate(besides pipeline: RequestPipeline) -> BlockRange? {
        guard !isExclusive, pendingCount > 0 else { return nil }
        return requests.indices.last { requests[$0] == 1 && !pipeline.contains(range(of: $0)) }.map { request($0) }
    }

    mutating func cancel(_ range: BlockRange) {
        let block: Int = range.offset / BlockRange.maxLength
        guard let count = requests[block], count > 0 else { return }
        requests[block] = count - 1
        pendingCount -= 1
        if count == 1 { (openCount, firstOpen) = (openCount + 1, min(firstOpen, block)) }
    }

    /// Stores a requested block, and returns whether another peer has a request for it too.
    mutating func store(_ data: ArraySlice<UInt8>, at offset: Int, from sender: Endpoint, now: Instant) -> Bool {
        let block: Int = offset / BlockRange.maxLength
        guard let count = requests[block], count > 0 else { return false }
        bytes.replaceSubrange(offset..<offset + data.count, with: data)
        requests[block] = nil
        (pendingCount, missingCount, lastActivity) = (pendingCount - Int(count), missingCount - 1, now)
        source = source == nil || source == .peer(sender) ? .peer(sender) : .severalPeers
        return count > 1
    }

    private mutating func request(_ block: Int) -> BlockRange {
        if requests[block] == 0 { openCount -= 1 }
        requests[block]? += 1
        pendingCount += 1
        return range(of: block)
    }

    private func range(of block: Int) -> BlockRange {
        let offset: Int = block * BlockRange.maxLength
        return BlockRange(piece: index, offset: offset, length: min(BlockRange.maxLength, bytes.count - offset))
    }
}
