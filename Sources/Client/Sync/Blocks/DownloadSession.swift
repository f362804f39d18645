import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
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
        /// Headers arrive in order, and their bodies are requested.
        case fetching
    }

    /// Distinguishes requests and tasks of this session from those of earlier ones.
    let id: UInt64
    /// The source of the headers. It is penalized if one of them turns out to be invalid.
    let peer: Peer
    /// Whether the peer claims no better chain. Then an empty response isn't penalized.
    let isProbe: Bool
    /// The number of the local head when the session began.
    let start: UInt64
    var phase = Phase.checking
    /// Whether the session began with `tracing`.
    var isBranch: Bool = false
    /// The last accepted header.
    var frontier: BlockID
    /// Whether a request for headers is pending or its response is being decoded.
    var isAwaitingHeaders = false
    /// Whether no more headers are requested. The session ends after the queued blocks.
    var isExhausted = false
    /// Whether it is exhausted because another session has had its headers first.
    var hasYielded: Bool = false
    /// Whether its peer has lacked bodies of another session.
    var hasLacked: Bool = false
    /// Whether the search or the download has found any new block.
    var hasQueuedBlocks = false
    /// The number of new, valid blocks that were imported from it.
    var validBlocks = 0
    /// The head that the peer had announced when it sent the head's header.
    var deliveredHead: Hash32?
    /// The highest number that the peer has sent or announced.
    var target: UInt64

    init(id: UInt64, peer: Peer, isProbe: Bool, local: BlockID, target: UInt64) {
        self.id = id
        self.peer = peer
        self.isProbe = isProbe
        self.target = target
        start = local.number
        frontier = local
    }

    /// Whether a response ends the headers: the peer has no more, or no more are wanted.
    func isLast(_ headers: [Header], of request: HeadersRequest, head: PeerHead?, _ limits: DownloadLimits) -> Bool {
        guard let head, let last = headers.last, last.number < limits.lastBlock else { return true }
        guard headers.count < Int(clamping: request.limit), !headers.fillsResponse else { return false }
        // A short response is continued from its end, unless it has reached the announced head.
        return head.number.map { last.number >= $0 } ?? (isProbe || deliveredHead != nil)
    }
}

extension [Header] {
    /// Whether the headers reach the size limit of a response, at about 700 bytes each plus their extra data.
    fileprivate var fillsResponse: Bool { reduce(0) { $0 + 700 + $1.extraData.count } >= EthLimits.softResponseBytes }
}
