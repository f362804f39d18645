import StarlingHTTP
import StarlingJSONRPC

/// A group of identical subscriptions on different connections.
///
/// They share one subscription ID, so that each notification is encoded only once. That is safe because an ID is only
/// meaningful on its own connection.
struct Topic: Sendable {
    struct Key: Hashable {
        let subject: Subject
        /// Grows with each of a connection's subscriptions to this subject, so that they get different IDs.
        let ordinal: Int
    }

    let key: Key
    let filter: LogFilter?
    fileprivate(set) var subscribers: [UInt64: Subscriber] = [:]
    /// The connections that have subscribed, but haven't been sent the ID yet.
    fileprivate var expected: Set<UInt64> = []

    fileprivate var isGone: Bool { subscribers.isEmpty && expected.isEmpty }
}

/// The registry of a server's subscriptions. A *member* is a connection, identified by its ID.
struct SubscriptionBook {
    /// The limits of a server.
    struct Limits {
        /// Maximum number of subscriptions of one connection.
        var perConnection = 1024
        /// Maximum size of the filters of one connection, as text in bytes.
        var filterBytes = 1 << 20
        /// Maximum number of subscriptions over all connections.
        var total = 16_384
    }

    struct Member {
        /// The filter size in bytes of each of the connection's subscriptions, by ID.
        var topics: [String: Int] = [:]
        var filterBytes = 0
        /// The next ordinal for each subject. The key is the subject's hash value, because a filter may be large.
        private(set) var ordinals: [Int: Int] = [:]
        /// The next ordinal of all other subjects.
        private var firstOrdinal: Int = 0

        /// Returns an ordinal that the connection has never had for this subject, and remembers up to `limit` subjects.
        mutating func takeOrdinal(for subject: Subject, limit: Int) -> Int {
            if ordinals.count >= limit {
                firstOrdinal = ordinals.values.max() ?? firstOrdinal
                ordinals = [:]
            }
            let key = subject.hashValue
            let ordinal = ordinals[key] ?? firstOrdinal
            ordinals[key] = ordinal + 1
            return ordinal
        }
    }

    let limits: Limits
    private(set) var topics: [String: Topic] = [:]
    private var ids: [Topic.Key: String] = [:]
    private(set) var members: [UInt64: Member] = [:]
    private var count = 0

    init(limits: Limits = Limits()) { self.limits = limits }

    /// Registers a subscription, which stays inactive until `begin`.
    ///
    /// - Parameters:
    ///   - bytes: the size of the filter as text.
    ///   - newID: generates an unused ID.
    /// - Returns: the id.
    mutating func reserve(
        _ subject: Subject, _ filter: LogFilter?, bytes: Int, for member: UInt64, _ newID: () -> String
    ) throws(RPCError) -> String {
        var own = members[member] ?? Member()
        guard own.topics.count < limits.perConnection, count < limits.total,
            own.filterBytes + bytes <= limits.filterBytes
        else { throw .tooManySubscriptions }
        let key = Topic.Key(subject: subject, ordinal: own.takeOrdinal(for: subject, limit: limits.perConnection))
        let id = ids[key] ?? newID()
        own.topics[id] = bytes
        own.filterBytes += bytes
        members[member] = own
        ids[key] = id
        topics[id, default: Topic(key: key, filter: filter)].expected.insert(member)
        count += 1
        return id
    }

    /// Activates a subscription, once the client has been sent its ID.
    mutating func begin(_ id: String, _ subscriber: Subscriber) {
        if topics[id]?.expected.remove(subscriber.id) != nil { topics[id]?.subscribers[subscriber.id] = subscriber }
    }

    /// - Returns: whether there was such a subscription.
    mutating func end(_ id: String, of member: UInt64) -> Bool {
        guard let bytes = members[member]?.topics.removeValue(forKey: id) else { return false }
        members[member]?.filterBytes -= bytes
        remove(member, from: id)
        return true
    }

    /// Removes all subscriptions of a closed connection.
    mutating func leave(_ member: UInt64) {
        for id in (members.removeValue(forKey: member)?.topics ?? [:]).keys { remove(member, from: id) }
    }

    private mutating func remove(_ member: UInt64, from id: String) {
        count -= 1
        topics[id]?.subscribers[member] = nil
        topics[id]?.expected.remove(member)
        if let topic = topics[id], topic.isGone {
            topics[id] = nil
            ids[topic.key] = nil
        }
    }

    /// The topics of one feed by subscription ID, including those without an active subscriber yet.
    func topics(of feed: Subject.Feed) -> [String: Topic] { topics.filter { $0.value.key.subject.feed == feed } }

    func hasTopics(of feed: Subject.Feed) -> Bool { topics.values.contains { $0.key.subject.feed == feed } }
}

extension RPCError {
    static let tooManySubscriptions = RPCError(
        code: -32005, message: "limit exceeded: too many subscriptions or filters, or too large ones")
}
