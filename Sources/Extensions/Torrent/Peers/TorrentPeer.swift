import DequeModule
import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// A connection to a peer of one torrent, after the handshake.
struct TorrentPeer: Sendable {
    /// The IDs under which this client receives the messages of extensions (BEP 10).
    enum Extension: UInt8 {
        case handshake
        case metadata
        case peerExchange
    }

    /// The requests that a peer may have queued here. Half of it is advertised as `reqq`, as a margin.
    static let maxQueuedRequests: Int = 2000

    let stream: StreamID
    let remote: Endpoint
    let id: Hash20
    /// Where the peer accepts connections, if that is known.
    var listener: Endpoint?
    /// A closed peer is removed at the end of the input, so that indices stay valid until then.
    var isClosed: Bool = false
    /// When one of the two sides was last interested in the other.
    var lastInterest: Instant

    var pieces: Bitfield = Bitfield()
    /// Whether the peer was already a seed when it connected.
    var isOrigin: Bool = false
    /// The number of its pieces that this client lacks.
    var wantedCount: Int = 0
    /// Whether this client is interested in the peer. `isInterested` is the peer's interest in this client.
    var isInteresting: Bool = false
    /// Whether the peer chokes this client. `isChoked` is the other direction.
    var isChoking: Bool = true
    var pipeline: RequestPipeline = RequestPipeline()
    /// The rate of the requested blocks that it has delivered.
    var rate: TransferRate = TransferRate()

    var isInterested: Bool = false
    var isChoked: Bool = true
    /// When it was last unchoked or sent a block.
    var lastServed: Instant = Instant(nanoseconds: 0)
    var hasBeenServed: Bool = false
    /// The bytes that it was sent while it withheld pieces that this client wanted.
    var deficit: UInt64 = 0
    var requestedBlocks: Deque<BlockRange> = []
    var requestedMetadata: [Int] = []

    /// The IDs under which the peer receives the messages of extensions.
    var metadataID: UInt8?
    var exchangeID: UInt8?
    var metadataBytes: Int?
    var nextMetadataAttempt: Instant = Instant(nanoseconds: 0)
    var exchange: PeerExchange = PeerExchange()

    /// The address that a ban applies to.
    var identity: Endpoint { listener ?? remote }

    /// Applies an extension handshake. A later one changes only the entries that it has.
    mutating func apply(handshake: Bencode) {
        func id(_ name: String, _ old: UInt8?) -> UInt8? {
            guard let number = handshake["m"]?[name]?.integer else { return old }
            return number == 0 ? nil : UInt8(exactly: number)
        }
        (metadataID, exchangeID) = (id("ut_metadata", metadataID), id("ut_pex", exchangeID))
        if let size = handshake["metadata_size"]?.integer {
            metadataBytes = (1...Int64(Metainfo.maxBytes)).contains(size) ? Int(size) : nil
        }
        if let limit = handshake["reqq"]?.integer { pipeline.limit = Int(max(1, min(limit, 500))) }
        if listener == nil, let port = handshake["p"]?.integer.flatMap({ UInt16(exactly: $0) }), port != 0 {
            listener = Endpoint(ip: remote.ip, port: port)
        }
    }
}

/// A moving average of bytes per second.
struct TransferRate: Sendable {
    private(set) var total: UInt64 = 0
    private(set) var bytesPerSecond: Int = 0
    /// The bytes since the last tick.
    private(set) var recent: Int = 0

    mutating func add(_ bytes: Int) {
        total += UInt64(bytes)
        recent += bytes
    }

    /// Call it once a second. Older seconds fade with the time constant `seconds`.
    mutating func tick(seconds: Int) {
        bytesPerSecond = (bytesPerSecond * (seconds - 1) + recent) / seconds
        if recent == 0, bytesPerSecond < 1024 { bytesPerSecond = 0 }
        recent = 0
    }
}
