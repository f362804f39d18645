public import StarlingSansIO

/// A `RequestTable` that also measures how well each peer responds. Use it in any capability that sends requests.
///
///     guard let id = requests.ask(.headers, of: peer, timeout: .seconds(5), now: node.now) else { return }
///     node.send(.getHeaders(id), to: peer)
///     node.deadline = requests.deadline
///
/// Then call `answer` for each response, `popTimedOut` in `deadlineReached`, and `peerLeft` in `peerLeft`.
///
/// - Complexity: that of `RequestTable`.
public struct RequestTracker<Pending: Sendable>: Sendable {
    /// A pending request with its time of sending.
    public struct Request: Sendable {
        /// The value that the capability stored with the request.
        public let pending: Pending
        /// When the request was sent.
        public let sentAt: Instant
    }

    /// The result of matching a response against the pending requests.
    public typealias Answer = RequestTable<Request>.Answer
    /// A request that has timed out, or whose peer has disconnected.
    public typealias Failed = RequestTable<Request>.Failed

    private var table: RequestTable<Request>
    private var records: [ConnectionID: ResponseRecord] = [:]

    /// - Parameter maxPerPeer: the maximum number of pending requests per peer; `maxCount`: that of all peers together.
    public init(maxPerPeer: Int, maxCount: Int) {
        table = RequestTable(maxPerPeer: maxPerPeer, maxCount: maxCount)
    }

    /// When the next request times out; nil if none is pending.
    public var deadline: Instant? { table.deadline }

    /// The number of pending requests.
    public var count: Int { table.count }

    /// The number of pending requests to a peer.
    public func count(of peer: Peer) -> Int { table.count(of: peer) }

    /// Returns a peer's response statistics; nil before the first request to it, and after it has disconnected.
    public func record(of peer: Peer) -> ResponseRecord? { records[peer.connection] }

    /// Records a request and returns the id to send with it; nil if `maxCount` or `maxPerPeer` is reached.
    public mutating func ask(_ pending: Pending, of peer: Peer, timeout: Duration, now: Instant) -> UInt64? {
        let request = Request(pending: pending, sentAt: now)
        guard let id = table.add(request, to: peer, timeout: timeout, now: now) else { return nil }
        records[peer.connection, default: ResponseRecord()].asked(now)
        return id
    }

    /// Removes and returns the request that a response with this id answers, and measures the response.
    ///
    /// - Parameter bytes: the size of the response, for the peer's throughput.
    public mutating func answer(_ id: UInt64, from peer: Peer, bytes: Int, now: Instant) -> Answer {
        let answer = table.answer(id, from: peer)
        if case .expected(let request) = answer {
            records[peer.connection]?.answered(
                after: now - request.sentAt, bytes: bytes, owesMore: table.count(of: peer) > 0, now)
        }
        return answer
    }

    /// Removes and returns the next request that has timed out, and counts it against its peer; nil if there is none.
    /// Call it until it returns nil.
    public mutating func popTimedOut(now: Instant) -> Failed? {
        guard let failed = table.popTimedOut(now: now) else { return nil }
        records[failed.connection]?.timedOut(owesMore: table.count(of: failed.connection) > 0, now)
        return failed
    }

    /// Removes and returns all requests to a peer that has disconnected, in the order in which they were sent, and
    /// forgets the peer.
    public mutating func peerLeft(_ peer: Peer) -> [Failed] {
        records[peer.connection] = nil
        return table.removeAll(of: peer)
    }
}
