import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The pending requests, by their request ids.
///
/// Without a session, the first request to a peer triggers the handshake. Later ones wait until the peer has sent a
/// message in the session, because a packet that arrives before the handshake would be lost.
struct CallTableV5: Sendable {
    private var calls: [UInt64: CallV5] = [:]
    private var deadlines = DeadlineHeap<UInt64>()
    private var nonces: [[UInt8]: UInt64] = [:]
    private var pings: [PeerV5: UInt64] = [:]
    /// The requests that wait for each peer's first message in a session, in order. Requests to other peers needn't
    /// wait.
    private var waiting: [PeerV5: [UInt64]] = [:]
    private(set) var recordQueryCount = 0
    private(set) var returnPingCount: Int = 0
    /// When the last request to each endpoint that timed out was sent. On a slow link its response is still on the way.
    private var overdue: BoundedMap<Endpoint, Instant> = BoundedMap(capacity: 128)
    var times: ResponseTimes = ResponseTimes()

    var count: Int { calls.count }
    /// The number of pings, other than return pings.
    var ownPingCount: Int { pings.count - returnPingCount }
    var deadline: Instant? { deadlines.next }
    /// The timeout for each packet of a response, and for the WHOAREYOU packet before it: go-ethereum's
    /// `respTimeoutV5`, or more on a slow link.
    var timeout: Duration { times.timeout(.milliseconds(700)) }

    subscript(_ id: UInt64) -> CallV5? { calls[id] }

    func hasPing(to peer: PeerV5) -> Bool { pings[peer] != nil }

    /// Turns a pending return ping into a regular one, because this node now has its own reason to ping the peer.
    mutating func joinPing(to peer: PeerV5) {
        guard let id = pings[peer], calls[id]?.isReturn == true else { return }
        calls[id]?.isReturn = false
        returnPingCount -= 1
    }

    mutating func insert(_ call: CallV5, id: UInt64) {
        calls[id] = call
        if call.isPing { pings[call.peer] = id }
        if call.isReturn { returnPingCount += 1 }
        if call.isForRecord { recordQueryCount += 1 }
    }

    /// Queues the request if a handshake with the peer is in progress. Returns whether it was queued.
    mutating func waits(_ id: UInt64, for peer: PeerV5) -> Bool { waiting[peer]?.append(id) != nil }

    /// Makes later requests to the peer wait until `takeWaiting`.
    mutating func holdBack(after peer: PeerV5) { if waiting[peer] == nil { waiting[peer] = [] } }

    /// Removes and returns the queued requests. Call it when the peer has sent a message in the session, or has timed
    /// out.
    mutating func takeWaiting(for peer: PeerV5) -> [UInt64] {
        (waiting.removeValue(forKey: peer) ?? []).filter { calls[$0] != nil }
    }

    /// Notes that a request was sent in the packet with this nonce.
    mutating func sent(_ id: UInt64, nonce: [UInt8], now: Instant) {
        if let former = calls[id]?.nonce { nonces[former] = nil }
        calls[id]?.nonce = nonce
        calls[id]?.sentAt = now
        nonces[nonce] = id
        deadlines.set(id, to: now + timeout)
    }

    /// Measures the round trip of a request that got its first response packet, or a WHOAREYOU packet.
    mutating func measure(_ call: CallV5, now: Instant) {
        if call.received == 0, !call.isReturn { times.add(now - call.sentAt, of: call.contact.ip) }
    }

    /// Handles a response that matches no pending request. If a request to its sender has timed out, the round trip is
    /// at least the time since then.
    mutating func measureLate(from endpoint: Endpoint, now: Instant) {
        if let sentAt = overdue[endpoint] { times.add(now - sentAt, of: endpoint.ip) }
    }

    /// The request whose last packet had this nonce, if it was sent to this endpoint.
    func request(nonce: [UInt8], to endpoint: Endpoint) -> UInt64? {
        nonces[nonce].flatMap { calls[$0]?.contact.udpEndpoint == endpoint ? $0 : nil }
    }

    mutating func update(_ id: UInt64, _ change: (inout CallV5) -> Void) {
        guard var call = calls.removeValue(forKey: id) else { return }
        change(&call)
        calls[id] = call
    }

    /// Restarts a request's timeout, for the next packet of its response.
    mutating func extend(_ id: UInt64, now: Instant) { deadlines.set(id, to: now + timeout) }

    /// Removes and returns a request.
    mutating func remove(_ id: UInt64) -> CallV5? {
        guard let call = calls.removeValue(forKey: id) else { return nil }
        deadlines.set(id, to: nil)
        nonces[call.nonce] = nil
        if call.isPing { pings[call.peer] = nil }
        if call.isReturn { returnPingCount -= 1 }
        if call.isForRecord { recordQueryCount -= 1 }
        return call
    }

    /// Removes and returns a request that wasn't answered in time; nil if there is none.
    mutating func popExpired(_ now: Instant) -> CallV5? {
        while let id = deadlines.popDue(now) {
            guard let call = remove(id) else { continue }
            if !call.isReturn { overdue[call.contact.udpEndpoint] = call.sentAt }
            return call
        }
        return nil
    }
}
