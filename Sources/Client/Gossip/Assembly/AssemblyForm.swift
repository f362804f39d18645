package import StarlingDevP2P

/// One peer's encoding of a block (its *form*), with the transactions that have been found for it.
///
/// `BlockAssembly` decides when a form is filled, and which sender to request missing transactions from. Each sender
/// draws its own nonce, so the short ids of one form mean nothing in another. A sender may also lie, so a form is
/// filled and checked only against its own sender's claims.
package protocol AssemblyForm: Sendable {
    /// The source of transactions for new forms, such as the transaction pool.
    associatedtype Source
    /// The transactions in a response.
    associatedtype Transactions

    var sender: Peer { get }
    var state: FormState { get set }
    /// The pending or last request to its sender.
    var request: FormRequest? { get set }

    /// Indices without a transaction, ascending.
    var missing: [Int] { get }
    var missingCount: Int { get }
    /// An estimate of the size of the missing transactions; 0 by default.
    var missingBytes: Int { get }
    /// Its size in memory, in bytes.
    var byteCount: Int { get }

    /// Fills the form as far as possible without a request, and sets its state to `open`.
    mutating func match(_ source: Source)

    /// Fills missing indices with the matching transactions of another sender's response.
    mutating func offer(_ transactions: Transactions)

    /// Handles the sender's response to `request`.
    ///
    /// - Returns: false if the response contradicts the form.
    mutating func answered(_ response: Transactions) -> Bool

    /// Marks the form as invalid, so that it is never completed. The sender's claims are kept, and checked once the
    /// valid block is known.
    mutating func refute()
}

extension AssemblyForm {
    package var missingBytes: Int { 0 }

    /// The extra time for a large response at 2 Mbit/s, at most 16 s. Asking further senders sooner would only divide
    /// the bandwidth among duplicate responses.
    var transferTime: Duration { .seconds(min(missingBytes / (256 << 10), 16)) }

    package var isComplete: Bool { missingCount == 0 && state != .refuted }

    /// The number of missing transactions; the maximum for a refuted form, so that it sorts last.
    var shortcoming: Int { state == .refuted ? .max : missingCount }
}

package enum FormState: Hashable, Sendable {
    /// Not matched yet.
    case new
    /// Matched, but the missing transactions haven't been requested from its sender yet.
    case open
    /// A request to its sender is pending.
    case asked
    /// The request has timed out. Nothing waits for the response, but it is still used if it arrives.
    case overdue
    /// Its sender didn't deliver, or no request can be sent to it.
    case spent
    /// Invalid: the sender has contradicted itself, or the completed body doesn't match the header.
    case refuted
}

/// A request to the sender of a form for its missing transactions.
package struct FormRequest: Hashable, Sendable {
    package let id: UInt64
    package let indices: TransactionIndices
}
