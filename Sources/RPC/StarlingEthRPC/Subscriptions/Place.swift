/// How far someone knows what has happened.
package enum Place: Hashable, Sendable {
    case block(ChainTrail)
    /// The number of transactions that have become executable, of all since the node's start.
    case transaction(UInt64)
    case sync(isSyncing: Bool)
}

/// What is told of one feed.
struct News: Sendable {
    /// Where the next ones begin.
    var place: Place
    /// The text of the results for each topic, by its id.
    var results: [String: [[UInt8]]] = [:]
    /// When to look again; nil for when something has changed.
    var again: Duration?
}
