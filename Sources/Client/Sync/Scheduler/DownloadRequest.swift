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
    /// `Content.blocks` and `Content.span`, which are compared often.
    let blocks: [BlockID]
    let span: ClosedRange<UInt64>
    /// The size asked for, in the unit of its kind.
    let size: Int
    /// Whether more work was left than the peer could take.
    let isFull: Bool
    let response: Downlink.Expectation
    /// Whether another peer was asked for some of its work before.
    var isCopy: Bool = false
    /// When its work was first requested, from any peer.
    var waitingSince: Instant
    let timeout: Duration
    var timeoutAt: Instant
    /// Whether its downloader was told of its timeout, before the response came.
    var hasTimedOut: Bool = false
    /// The time until its response or its timeout; zero before that.
    var latency: Duration = .zero

    var sentAt: Instant { response.sentAt }

    /// Whether another request asks for some of the same data.
    func overlaps(_ other: DownloadRequest) -> Bool {
        guard kind == other.kind, span.overlaps(other.span) else { return false }
        // Different chains have blocks with the same numbers.
        let number = max(span.lowerBound, other.span.lowerBound)
        let own = blocks.first { $0.number == number }
        return other.blocks.first { $0.number == number }.map { $0 == own ?? $0 } ?? true
    }
}

extension DownloadRequest.Content {
    /// The blocks of a request of `BlockDownloader` for bodies; empty for other requests.
    var blocks: [BlockID] {
        guard case .bodies(let headers) = self else { return [] }
        return headers.map { BlockID(number: $0.header.number, hash: $0.hash) }
    }

    var hasPartialReceipts: Bool { if case .records(let request) = self { request.partial != nil } else { false } }

    /// The numbers of the blocks of a request of this size, or else the number of its job or round.
    func span(size: Int) -> ClosedRange<UInt64> {
        let ends: (UInt64?, UInt64?) =
            switch self {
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
    var size: Int
    /// The first and the last block that it claims to have; `latest` is nil if it claims none.
    let earliest: UInt64
    let latest: UInt64?
    let seniority: Seniority
    /// The requests whose work it takes over; empty for an offer to do open work.
    var takes: [UInt64] = []

    /// Whether it is for work that this request has, or, with nil, that none has. Other open work may fill up a takeover.
    func isFor(_ holder: UInt64?) -> Bool { holder.map(takes.contains) ?? takes.isEmpty }
}

/// The result of checking a response.
enum DownloadOutcome: Sendable {
    /// It has this many valid bytes, which are this share of the request, from 0 to 1.
    case delivered(bytes: Int, share: Double)
    /// It wasn't checked, because another peer was faster, or because it has only a part of a block's receipts.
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
