import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The share of the node's `Downlink` that requests for transactions and cells may take now.
struct FetchBudget: Sendable {
    /// A peer may always be asked for this many bytes, so that other peers' large responses can't delay ordinary transactions.
    static let freeBytes: Int = 4 << 10

    let link: Downlink
    /// The responses that are on their way. Late ones don't count, because their bytes don't use the link.
    private var expected: [Downlink.Expectation]
    private(set) var load: Int

    init(_ link: Downlink, expected: [Downlink.Expectation]) {
        self.link = link
        self.expected = expected
        load = link.load(of: expected)
    }

    /// Whether a peer may be asked for a response of any size.
    func hasRoom(for connection: ConnectionID) -> Bool {
        load < link.budget && expected.reduce(0) { $0 + ($1.connection == connection ? $1.bytes : 0) } < link.budget
    }

    /// Counts a request that is sent now.
    ///
    /// - Parameter patience: how long the link may have room for the response before it is late.
    mutating func request(bytes: Int, of peer: Peer, patience: Duration, now: Instant) -> PendingFetch {
        let ahead = expected.reduce(0) { $0 + $1.bytes }
        let response = link.expect(bytes: bytes, from: peer.connection, ahead: ahead, now: now)
        expected.append(response)
        load = link.load(of: expected)
        return PendingFetch(peer: peer, response: response, checkAt: now + patience, patience: patience)
    }
}

/// A request for transactions or cells that awaits its response.
///
///     expected -- patience --> late -- requestTimeout --> timed out -- a minute --> abandoned
///
/// Only the time in which the link has room counts (`Downlink.lateTime`). Once it is late, other announcers are asked too. Its
/// response is used until it is abandoned, and neither of the last two steps is taken while the response is arriving, for up to
/// `Downlink.maxTransferTime`.
struct PendingFetch: Sendable {
    enum Stage: Sendable {
        case expected, late, timedOut, abandoned
    }

    private static let abandonTime: Duration = .seconds(60)

    let peer: Peer
    let response: Downlink.Expectation
    /// When to call `advance` next.
    fileprivate(set) var checkAt: Instant
    fileprivate let patience: Duration
    private(set) var stage: Stage = .expected

    var hasTimedOut: Bool { stage == .timedOut || stage == .abandoned }

    /// Enters and returns the next stage if it is due. Call it until it returns nil.
    mutating func advance(_ link: Downlink, timeout: Duration, now: Instant) -> Stage? {
        guard checkAt <= now else { return nil }
        let next: (stage: Stage, wait: Duration)
        switch stage {
        case .expected: next = (.late, patience)
        case .late: next = (.timedOut, peer.timeout(timeout))
        case .timedOut: next = (.abandoned, peer.scaled(Self.abandonTime))
        case .abandoned: return nil
        }
        checkAt = link.lateTime(of: response, patience: next.wait, now: now)
        if stage != .expected, link.isArriving(from: peer.connection, now: now) {
            checkAt = max(checkAt, min(now + Downlink.period, response.sentAt + peer.scaled(Downlink.maxTransferTime)))
        }
        guard checkAt <= now else { return nil }
        stage = next.stage
        return stage
    }
}

/// A request for transactions.
struct TransactionRequest: Sendable {
    let id: UInt64
    let hashes: [Hash32]
    var fetch: PendingFetch
}
