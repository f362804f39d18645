/// A kind of useful peer behavior. The set is fixed, and the peer book assigns each kind its weight.
///
/// Merits only protect a peer's slot when peers are rotated. They never offset an offence.
public enum Merit: String, Hashable, Sendable, CaseIterable {
    /// A valid block that no other peer had sent before.
    case firstBlock
    /// An accepted transaction that no other peer had sent before. Such transactions are free to create.
    case firstTransaction
    /// A transaction that this peer sent first, and that was later included in a block.
    case includedTransaction
    /// A useful response to a request.
    case usefulResponse
}
