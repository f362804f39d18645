/// A stream of requests. A peer's speed and failures are recorded for each kind, because a peer may serve one and lack another.
package enum DownloadKind: Int, CaseIterable, Sendable {
    /// The headers and bodies of `BlockDownloader`.
    case headers, blocks
    /// The headers of `TrustedHeaders`, and its polls for the latest block.
    case trustedHeaders, headPoll
    case bodies, receipts, accessLists
    case oldBodies, oldReceipts, oldAccessLists
    /// The requests of `StateDownloader`, and the proof that `StateInquiry` asks for.
    case state, stateProof

    init(_ records: RecordKind, order: RecordOrder) {
        switch records {
        case .bodies: self = order == .oldestFirst ? .bodies : .oldBodies
        case .receipts: self = order == .oldestFirst ? .receipts : .oldReceipts
        case .accessLists: self = order == .oldestFirst ? .accessLists : .oldAccessLists
        }
    }

    /// The name for operators. Kinds with the same data share it.
    package var name: String {
        switch self {
        case .headers, .trustedHeaders, .headPoll: "headers"
        case .blocks, .bodies: "bodies"
        case .receipts: "receipts"
        case .accessLists: "access_lists"
        case .oldBodies, .oldReceipts, .oldAccessLists: "history"
        case .state, .stateProof: "state"
        }
    }

    /// The records of a `RecordDownloader`; nil for other kinds.
    var records: RecordKind? {
        switch self {
        case .bodies, .oldBodies: .bodies
        case .receipts, .oldReceipts: .receipts
        case .accessLists, .oldAccessLists: .accessLists
        case .headers, .blocks, .trustedHeaders, .headPoll, .state, .stateProof: nil
        }
    }

    /// Whether it backfills history, newest block first.
    var isBackfill: Bool { self == .oldBodies || self == .oldReceipts || self == .oldAccessLists }
}

/// The limits of one kind of request.
struct DownloadPolicy: Sendable {
    /// The size of a peer's first request, and how it may change.
    var size: RequestSize = .init(1...1, first: 1)
    var timeout: Duration
    /// How long a peer waits for other peers' work before it takes that over, unless it needs longer for a request itself.
    var patience: Duration = .seconds(2)
    /// The pause after a first failure, counted from the request. It doubles with each further one.
    var backOff: Duration = .milliseconds(250)
    var maxBackOff: Duration = .seconds(30)
    var maxPerPeer: Int = 1
    /// How many more a peer gets if even the largest requests don't keep its link busy.
    var extraPerFastPeer: Int = 0
    /// The number of pending requests above which a peer gets work only by taking it over.
    var maxCount: Int = 16

    init(_ kind: DownloadKind, _ limits: DownloadLimits) {
        switch kind {
        case .headers:
            timeout = limits.headersTimeout
            // Requests of earlier sessions may still be pending.
            maxPerPeer = 3
        case .blocks:
            size = RequestSize(1...max(1, limits.bodiesPerRequest), first: limits.initialBodiesPerRequest)
            timeout = limits.bodiesTimeout
            patience = limits.bodiesPatience
            backOff = limits.backOff
            maxBackOff = limits.maxBackOff
            extraPerFastPeer = 3
            maxCount = limits.maxBodyRequests
        case .trustedHeaders:
            size = RequestSize(16...512, first: 192)
            timeout = .seconds(8)
            maxCount = HeaderWindow.maxParts
        case .headPoll:
            timeout = .seconds(8)
            maxPerPeer = 2
        case .stateProof: timeout = .seconds(5)
        case .bodies, .receipts, .accessLists, .oldBodies, .oldReceipts, .oldAccessLists:
            size = RequestSize(1...512, first: 16)
            timeout = .seconds(10)
            extraPerFastPeer = 3
        case .state:
            // In KiB. A response takes twenty times its size in memory while it is checked, so it is only as large as the
            // link's latency requires: two responses of 64 KiB within 50 ms are 2.5 MB/s.
            size = RequestSize(32...512, first: 64, minLatency: .milliseconds(50))
            timeout = .seconds(15)
            maxPerPeer = 2
            extraPerFastPeer = 2
            maxCount = 64
        }
    }
}
