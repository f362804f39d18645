package import Primitives

// A development chain executes transactions of accounts whose keys nobody has. In place of a signature they name their sender: r is the
// address, and s is 0, which no signature has. So every other chain refuses them.

extension UnsignedTransaction {
    /// The transaction in the name of an account that doesn't sign it.
    package func unsigned(from sender: Address) -> Transaction { transaction(v: 0, r: UInt256(sender), s: .zero) }
}

extension LegacyTransaction {
    /// The transaction of an impersonated account. `v` carries the chain ID, as in EIP-155.
    package func unsigned(from sender: Address, chainID: UInt64?) -> Transaction {
        Transaction(fields: encodeFields, v: Self.v(chainID: chainID), r: UInt256(sender), s: .zero)
    }
}

extension Transaction {
    /// The account in whose name the transaction is, if nobody has signed it; nil if somebody has.
    ///
    /// It proves nothing. Use it only for transactions that are in the chain already.
    package var unsignedSender: Address? {
        s.isZero && !r.isZero ? Address(r) : nil
    }
}
