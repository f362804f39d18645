import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The discv5 side of `NodeDiscovery`: sessions, requests and their responses (discv5-wire.md, discv5-theory.md).
///
/// Like `DiscoveryV4` it knows neither the table nor the lookups, and reports what happens as outcomes.
///
///     A                          B
///     random packet   -->            A has no session with B
///                     <--  WHOAREYOU             63 bytes, less than any packet that it answers
///     handshake and request -->      proves A's identity and endpoint; both have a session
///                     <--  response
///
/// Until a node has completed the handshake, its packets are answered only with WHOAREYOU.
struct DiscoveryV5: Sendable {
    /// How long the same WHOAREYOU packet is resent. A slow peer can still answer it later, until a new one replaces
    /// it.
    static let handshakeTimeout = Duration.seconds(1)
    /// The maximum number of this node's own pending requests, and also that of pending return pings. The limits are
    /// separate, so that strangers can't crowd out this node's requests.
    static let maxCalls = 1024
    /// The maximum number of NODES packets in a response (go-ethereum's `totalNodesResponseLimit`).
    static let maxNodesPackets = 5
    /// The maximum number of bytes of records in one NODES packet.
    static let maxRecordBytes = 1000
    /// The maximum number of handshake packets verified per WHOAREYOU packet. More than one is allowed, because an
    /// attacker can send invalid ones from the peer's address.
    static let maxAttempts = 4

    let key: PrivateKey
    var random: NodeRandom
    /// Holds the packet that is being handled.
    var reader: PacketReaderV5
    var sessions = SessionTableV5()
    /// The unanswered WHOAREYOU packets, about 200 bytes each. The capacity is what the rate limit admits within
    /// `handshakeTimeout`.
    var challenges = BoundedMap<PeerV5, Challenge>(capacity: 2048)
    var calls = CallTableV5()
    /// The number of requests in a row to which a node hasn't responded.
    var failures = BoundedMap<PeerV5, UInt8>(capacity: 1024)
    /// A cache of verified records by their RLP, because peers relay the same nodes repeatedly. It takes at most 1 MB,
    /// unless the owner sets another capacity.
    var records = BoundedMap<EncodedRecord, NodeRecord>(capacity: 512)
    var outcomes = Outbox<DiscoveryOutcome>()

    /// A WHOAREYOU packet that was sent.
    struct Challenge: Sendable {
        /// The challenge-data: the packet without its masking.
        let data: [UInt8]
        /// The packet as it was sent.
        let datagram: [UInt8]
        let at: Instant
        var attempts = 0
    }

    /// A record's RLP as a dictionary key. It hashes the bytes in one call, whereas an array would hash them one by
    /// one.
    struct EncodedRecord: Hashable, Sendable {
        let bytes: [UInt8]

        func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
    }

    init(key: PrivateKey, random: NodeRandom) {
        self.key = key
        reader = PacketReaderV5(for: key.publicKey.nodeID)
        self.random = random
    }

    /// The time at which to call `deadlineReached` next; nil if nothing is pending.
    var deadline: Instant? { calls.deadline }

    /// All outcomes since the last call, in order.
    mutating func takeOutcomes() -> [DiscoveryOutcome] { outcomes.drain() }

    /// Handles requests that have timed out.
    mutating func deadlineReached(now: Instant) {
        while let call = calls.popExpired(now) {
            let waiting = calls.takeWaiting(for: call.peer)
            end(call, isAnswered: call.received > 0)
            // The peer isn't responding, so the requests queued behind the handshake fail too.
            for id in waiting { if let call = calls.remove(id) { end(call, isAnswered: false) } }
        }
    }

    /// Decodes and verifies a record; nil if it is invalid.
    mutating func record(_ encoded: [UInt8]) -> NodeRecord? {
        if let known = records[EncodedRecord(bytes: encoded)] { return known }
        guard let record = try? NodeRecord(encoded: encoded) else { return nil }
        records[EncodedRecord(bytes: record.encoded)] = record
        return record
    }

    /// The outcome of a request that has failed, or of a completed query for nodes. Other responses report their own
    /// outcomes.
    func outcome(of call: CallV5, failures: UInt8) -> DiscoveryOutcome {
        switch call.kind {
        case .ping: .unreachable(call.contact, isInbound: call.isReturn)
        case .query(.nodes, _): .nodeQueryEnded(call.contact, failures: failures)
        case .query(.record, _): .recordQueryEnded(call.contact, nil)
        case .talk(let ticket): .talkEnded(ticket: ticket, response: nil)
        }
    }

    /// Ends a request. Unlike in discv4, an empty response isn't a failure: a working node may know no nodes at the
    /// three requested distances.
    mutating func end(_ call: CallV5, isAnswered: Bool) {
        var count: UInt8 = 0
        if isAnswered {
            if failures[call.peer] != nil { failures[call.peer] = nil }
        } else {
            count = min((failures[call.peer] ?? 0) + 1, 100)
            failures[call.peer] = count
        }
        outcomes.append(outcome(of: call, failures: count))
    }
}
