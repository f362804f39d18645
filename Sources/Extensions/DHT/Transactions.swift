import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The queries that await a response.
struct Transactions: Sendable {
    enum Purpose {
        case bootstrap
        /// A ping to a node that could enter the routing table. Its address is unverified, so it isn't retransmitted.
        case verification
        case livenessCheck
        case lookup(operation: UInt64, DHTContact)
        case write(operation: UInt64)
    }

    struct Query {
        let purpose: Purpose
        let endpoint: Endpoint
        let datagram: [UInt8]
        let start: Instant
        var retriesLeft: Int

        /// Whether a timeout (nil) or an error shows that the node is useless. Anyone can cause a verification, and
        /// errors are normal for the queries of BEP 44.
        func evicts(after error: KRPCMessage?) -> Bool {
            switch purpose {
            case .verification: false
            case .livenessCheck: true
            case .bootstrap, .lookup, .write: error == nil
            }
        }
    }

    private static let timeout: Duration = .milliseconds(1500)
    private static let maxVerifications: Int = 256

    let isReadOnly: Bool
    private(set) var sentCount: UInt64 = 0
    private(set) var timeoutCount: UInt64 = 0
    private var pending: [UInt32: Query] = [:]
    private var timeouts: DeadlineHeap<UInt32> = DeadlineHeap()
    private var verifying: Set<Endpoint> = []

    init(isReadOnly: Bool) { self.isReadOnly = isReadOnly }

    var deadline: Instant? { timeouts.next }

    mutating func send(
        _ method: String, _ body: KRPCBody, to endpoint: Endpoint, for purpose: Purpose, _ context: inout DHTContext
    ) {
        var retries: Int = 2
        if case .verification = purpose {
            guard verifying.count < Self.maxVerifications, verifying.insert(endpoint).inserted else { return }
            retries = 0
        }
        // The ID is random, so that an off-path attacker can't forge the response.
        var id: UInt32
        repeat { id = UInt32(truncatingIfNeeded: context.random.next()) } while pending[id] != nil
        let datagram: [UInt8] = body.query(
            method, transaction: withUnsafeBytes(of: id.bigEndian) { Array($0) }, isReadOnly: isReadOnly)
        let query: Query = Query(
            purpose: purpose, endpoint: endpoint, datagram: datagram, start: context.now, retriesLeft: retries)
        transmit(query, id: id, &context)
    }

    /// Removes and returns the query that a message answers, if it comes from the queried endpoint.
    mutating func match(_ message: KRPCMessage, from endpoint: Endpoint) -> Query? {
        let id = UInt32(bigEndianBytes: message.transaction)
        return message.transaction.count == 4 && pending[id]?.endpoint == endpoint ? remove(id) : nil
    }

    /// Retransmits overdue queries, and returns the next one that has no retries left.
    mutating func popFailed(_ context: inout DHTContext) -> Query? {
        while let id = timeouts.popDue(context.now), var query = pending[id] {
            guard query.retriesLeft > 0 else {
                timeoutCount += 1
                return remove(id)
            }
            query.retriesLeft -= 1
            transmit(query, id: id, &context)
        }
        return nil
    }

    private mutating func transmit(_ query: Query, id: UInt32, _ context: inout DHTContext) {
        pending[id] = query
        sentCount += 1
        timeouts.set(id, to: context.now + Self.timeout)
        context.effects.append(.sendDatagram(query.datagram, to: query.endpoint))
    }

    private mutating func remove(_ id: UInt32) -> Query? {
        timeouts.set(id, to: nil)
        guard let query = pending.removeValue(forKey: id) else { return nil }
        if case .verification = query.purpose { verifying.remove(query.endpoint) }
        return query
    }
}
