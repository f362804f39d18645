import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The download of one peer's chain, from the check of its head to the last import.
struct DownloadSession: Sendable {
    enum Phase: Sendable {
        /// A task checks whether the store has the peer's head.
        case checking
        /// The search for the common ancestor.
        case searching(AncestorSearch)
        /// The ancestors of a block on any branch are requested by its hash.
        case tracing(Hash32)
        /// Headers arrive from the sync peer, bodies from all peers.
        case fetching
    }

    /// Distinguishes requests and tasks of this session from those of earlier ones.
    let id: UInt64
    /// The sync peer. It is penalized if one of its headers turns out to be invalid.
    let syncPeer: Peer
    /// Whether the peer claims no better chain. Then an empty response isn't penalized.
    let isProbe: Bool
    let startedAt: Instant
    var phase = Phase.checking
    /// Whether the session began with `tracing`.
    var isBranch: Bool = false
    /// The last accepted header.
    var frontier: BlockID
    /// Whether a request for headers is pending or its response is being decoded.
    var isAwaitingHeaders = false
    /// When the wait for the current batch of headers began.
    var requestedAt: Instant
    /// The number of new headers in an incomplete batch, and the time spent waiting for them.
    /// Short responses and known headers don't restart the wait, or a peer could
    /// keep the session with them.
    var partialBatch: (count: Int, waited: Duration)?
    /// When to check whether to switch peers, while a request for headers is pending.
    var headersCheckAt: Instant?
    /// The first queued block while its body is missing, since when, and when to check whether to switch peers.
    var stall: (number: UInt64, since: Instant, checkAt: Instant?)?
    /// Whether no more headers are requested. The session ends after the queued blocks.
    var isExhausted = false
    /// Whether the search or the download has found any new block.
    var hasQueuedBlocks = false
    /// The number of new blocks of the peer that were valid.
    var validBlocks = 0
    /// Whether `started` was emitted: enough blocks of the peer were valid, and more are to come.
    var isAnnounced = false
    /// The head that the peer had announced when it sent the head's header.
    var deliveredHead: Hash32?
    /// The highest number that the peer has sent or announced.
    var target: UInt64

    init(id: UInt64, syncPeer: Peer, head: PeerHead, local: ChainHead, isProbe: Bool = false, now: Instant) {
        self.id = id
        self.syncPeer = syncPeer
        self.isProbe = isProbe
        requestedAt = now
        startedAt = now
        frontier = local.id
        target = head.number ?? local.number
    }

    mutating func awaitHeaders(_ limits: DownloadLimits, now: Instant) {
        isAwaitingHeaders = true
        requestedAt = now + (.zero - (partialBatch?.waited ?? .zero))
        headersCheckAt = max(now, requestedAt + limits.headersPatience)
    }

    /// Adds a response to the current batch of headers.
    mutating func count(_ headers: [Header], known: Int?, _ limits: DownloadLimits, now: Instant) {
        let count = (partialBatch?.count ?? 0) + headers.count - (known.map { $0 + 1 } ?? 0)
        let isComplete = count >= limits.headersPerRequest || known == nil && headers.fillsResponse
        partialBatch = isComplete ? nil : (count, max(.zero, now - requestedAt))
    }

    /// Whether a response ends the headers: the peer has no more, or no more are wanted.
    func isLast(_ headers: [Header], of request: HeadersRequest, head: PeerHead?, _ limits: DownloadLimits) -> Bool {
        guard let head, let last = headers.last, last.number < limits.lastBlock else { return true }
        guard headers.count < Int(clamping: request.limit), !headers.fillsResponse else { return false }
        // A short response is continued from its end, unless it has reached the announced head.
        return head.number.map { last.number >= $0 } ?? (isProbe || deliveredHead != nil)
    }

    /// Records since when the queue has waited for the body of the first block.
    mutating func trackFirstBlock(of queue: BlockQueue, patience: Duration, now: Instant) {
        if let number = queue.firstNumber, queue.isFirstMissing || queue.isFirstInFlight {
            if stall?.number != number { stall = (number, now, now + patience) }
        } else {
            stall = nil
        }
    }
}

extension [Header] {
    /// Whether the headers reach the size limit of a response, at about 700 bytes each plus their extra data.
    fileprivate var fillsResponse: Bool { reduce(0) { $0 + 700 + $1.extraData.count } >= EthLimits.softResponseBytes }
}
