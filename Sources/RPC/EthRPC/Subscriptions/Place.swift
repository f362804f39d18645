/// The position of a subscription or a polled filter in its feed (`Subject.Feed`).
package enum Place: Hashable, Sendable {
    case block(ChainTrail)
    /// The number of transactions that have become executable since the node's start.
    case transaction(UInt64)
    case sync(isSyncing: Bool)
}

/// A batch of notifications from one feed.
struct News: Sendable {
    /// The position after this batch.
    var place: Place
    /// The JSON text of each notification's result, by subscription ID.
    var results: [String: [[UInt8]]] = [:]
    /// The subscriptions that miss notifications after `results`, with the reason, by ID.
    var failures: [String: String] = [:]
    /// The delay until the feed is read again; nil to wait for the next change.
    var again: Duration?
}
