package import Primitives
import RLP

// A development chain executes transactions of accounts whose keys nobody has. In place of a signature they name their sender: r is the
// address, and s is 0, which no signature has. So every other chain refuses them.

extension UnsignedTransaction {
    /// The transaction in the name of an account that doesn't sign it.
    package func unsigned(from sender: Address) -> Transaction {
        var writer = RLPWriter(prefix: [Self.type.rawValue])
        writer.list { list in
            encodeFields(to: &list)
            list.write(UInt64(0))
            list.write(UInt256(sender))
            list.write(UInt64(0))
        }
        return Transaction(ownEncoding: writer.bytes)
    }
}

extension LegacyTransaction {
    /// The transaction of an impersonated account. `v` carries the chain ID, as in EIP-155.
    package func unsigned(from sender: Address, chainID: UInt64?) -> Transaction {
        let v: UInt64 = chainID.map { $0 * 2 + 35 } ?? 27
        var writer: RLPWriter = RLPWriter()
        writer.list { list in
            encodeFields(to: &list)
            list.write(v)
            list.write(UInt256(sender))
            list.write(UInt64(0))
        }
        return Transaction(ownEncoding: writer.bytes)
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
