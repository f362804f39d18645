package import StarlingPrimitives

// A development chain executes transactions of impersonated accounts. They carry their sender in place of a signature:
// r is the address, and s is 0. No valid signature has s = 0, so every other chain refuses them.

extension UnsignedTransaction {
    /// Returns the transaction of an impersonated account.
    package func unsigned(from sender: Address) -> Transaction { transaction(v: 0, r: UInt256(sender), s: .zero) }
}

extension LegacyTransaction {
    /// The transaction of an impersonated account. `v` carries the chain ID, as in EIP-155.
    package func unsigned(from sender: Address, chainID: UInt64?) -> Transaction {
        Transaction(fields: encodeFields, v: Self.v(chainID: chainID), r: UInt256(sender), s: .zero)
    }
}

extension Transaction {
    /// The impersonated sender; nil for a signed transaction.
    ///
    /// It isn't authenticated, so use it only on a development chain.
    package var unsignedSender: Address? {
        s.isZero ? Address(r) : nil
    }
}
