import StarlingFiles
package import StarlingJSONRPC
package import StarlingPrimitives

/// The reason why a `TransactionJournal` can't store a transaction. Clients see it, so it has no paths.
package struct JournalError: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(reason: String) { description = reason }

    init(_ error: FileError) {
        description = if case .failed(_, let reason) = error { reason } else { "the disk is full" }
    }

    /// The response for a transaction that the node has refused, because it couldn't store it.
    package var refusal: RPCError { .failed("the node can't store transactions: \(self)") }

    /// The response for a transaction that is in the pool already. With another nonce, its sender could pay twice.
    package func response(for hash: Hash32) -> RPCError {
        .failed("transaction \(hash) couldn't be stored: \(self); it may still be mined, so send the same one again")
    }
}
