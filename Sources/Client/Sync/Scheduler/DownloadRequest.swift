import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// A request to a peer, from when it is sent until its response has been checked.
struct DownloadRequest: Sendable {
    /// What its downloader needs to check the response.
    indirect enum Content: Sendable {
        case headers(HeadersRequest, session: UInt64)
        case bodies([(header: Header, hash: Hash32)])
        case trustedHeaders(HeaderWindow.Request)
        case poll(round: UInt64)
        case records(RecordDownloader.Request)
        case state(StateRequest, job: UInt64)
    }

    let id: UInt64
    let kind: DownloadKind
    let peer: Peer
    let content: Content
    /// The size asked for, in the unit of its kind.
    let size: Int
    let sentAt: Instant
    /// Since when its work has waited for this peer.
    let waitingSince: Instant
    let timeout: Duration
    var timeoutAt: Instant
    /// Whether its work is open to other peers. Its response is still used, unless theirs comes first.
    var isReleased: Bool = false
    /// How long the response took; zero before it.
    var latency: Duration = .zero

    /// Whether another request asks for some of the same data.
    func overlaps(_ other: DownloadRequest) -> Bool { kind == other.kind && span.overlaps(other.span) }

    /// The numbers of its blocks, or else the number of its job or round.
    private var span: ClosedRange<UInt64> {
        let ends: (UInt64?, UInt64?) =
            switch content {
            case .bodies(let blocks): (blocks.first?.header.number, blocks.last?.header.number)
            case .records(let request): (request.blocks.first?.number, request.blocks.last?.number)
            case .trustedHeaders(let request): (request.top, request.top - min(request.top, UInt64(size - 1)))
            case .headers(_, let number), .poll(let number), .state(_, let number): (number, number)
            }
        return min(ends.0 ?? 0, ends.1 ?? 0)...max(ends.0 ?? 0, ends.1 ?? 0)
    }
}

/// A peer that can take another request.
struct DownloadOffer: Sendable {
    let kind: DownloadKind
    /// The peer, with the version of the protocol to use.
    let peer: Peer
    let usesSnap: Bool
    /// The largest request that suits the peer.
    let size: Int
    /// The first and the last block that it claims to have; `latest` is nil if it claims none.
    let earliest: UInt64
    let latest: UInt64?
}

/// The result of checking a response.
enum DownloadOutcome: Sendable {
    /// It has this many valid bytes, which are this share of the request, from 0 to 1.
    case delivered(bytes: Int, share: Double)
    /// Another peer was faster, so it wasn't checked.
    case surplus
    case failed(DownloadFailure)
}

/// Why a peer is paused.
enum DownloadFailure: String, Sendable {
    /// It lacks the data.
    case empty = "empty response"
    case invalid = "invalid response"
    case timeout
}
