/// A command to the chain: bodies and receipts of a gap were verified and stored outside the node's own downloads.
///
/// History backfill finds them, indexes their transactions, and closes the gap.
package struct HistoryStored: Sendable {
    package init() {}
}
