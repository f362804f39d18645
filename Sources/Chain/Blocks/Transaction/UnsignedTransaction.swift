public import StarlingEthCrypto
public import StarlingPrimitives
public import StarlingRLP

/// The fields of a typed transaction (EIP-2718), to be signed.
public protocol UnsignedTransaction: Hashable, Sendable {
    /// The type byte.
    static var type: TransactionType { get }
    /// Writes the fields before the signature, in the order of the type's EIP.
    func encodeFields(to list: inout RLPWriter)
}

extension UnsignedTransaction {
    /// The hash to sign: `K(type || rlp(fields))`, K being Keccak-256.
    public var signingHash: Hash32 {
        var writer = RLPWriter(prefix: [Self.type.rawValue])
        writer.list { encodeFields(to: &$0) }
        return Keccak256.hash(writer.bytes)
    }

    /// Signs the transaction with `key`. The signature is deterministic (RFC 6979).
    public func signed(by key: PrivateKey) -> Transaction {
        let signature = key.sign(signingHash)
        return transaction(
            v: UInt64(signature.recoveryID), r: UInt256(bigEndian: signature.r), s: UInt256(bigEndian: signature.s))
    }

    /// The transaction with a zero signature, for simulated calls.
    package var unsigned: Transaction { transaction(v: 0, r: .zero, s: .zero) }

    func transaction(v: UInt64, r: UInt256, s: UInt256) -> Transaction {
        Transaction(prefix: [Self.type.rawValue], fields: encodeFields, v: v, r: r, s: s)
    }
}

extension Transaction {
    /// Creates the transaction `prefix || rlp([fields..., v, r, s])`.
    init(prefix: [UInt8] = [], fields: (inout RLPWriter) -> Void, v: UInt64, r: UInt256, s: UInt256) {
        var writer = RLPWriter(prefix: prefix)
        writer.list { list in
            fields(&list)
            list.write(v)
            list.write(r)
            list.write(s)
        }
        do {
            try self.init(encoded: writer.bytes)
        } catch {
            preconditionFailure("a transaction encoded here doesn't decode: \(error)")
        }
    }
}
