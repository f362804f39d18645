package import StarlingPrimitives
package import StarlingSansIO

/// The nodes that the admission policy refused most recently, for the operator.
package struct RefusalLog: Sendable {
    /// The latest refusal of one node, or of one address if the node's identity is unknown.
    package struct Entry: Sendable {
        package let id: NodeID?
        /// Nil for a relayed session.
        package let address: IPAddress?
        package let reason: String
        /// The number of refusals since the node entered the log.
        package let count: Int
        package let unixTime: Instant
    }

    static let capacity: Int = 128

    /// The entries, oldest first.
    package private(set) var entries: [Entry] = []

    mutating func add(_ id: NodeID?, at address: IPAddress?, _ reason: String, unixTime: Instant) {
        let index: Int? = entries.firstIndex { $0.id == id && (id != nil || $0.address == address) }
        let count: Int = index.map { entries.remove(at: $0).count } ?? 0
        if entries.count == Self.capacity { entries.removeFirst() }
        entries.append(Entry(id: id, address: address, reason: reason, count: count + 1, unixTime: unixTime))
    }

    mutating func remove(_ id: NodeID) { entries.removeAll { $0.id == id } }
}
