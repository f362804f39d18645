public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// The fields of a type 0 transaction, to be signed (EIP-155). `value` is in wei, `gasPrice` in wei per unit of gas.
public struct LegacyTransaction: Hashable, Sendable {
    /// The sender's nonce.
    public var nonce: UInt64
    /// The price in wei per unit of gas.
    public var gasPrice: UInt256
    /// The maximum amount of gas.
    public var gasLimit: UInt64
    /// Nil creates a contract.
    public var to: Address?
    /// The amount to transfer, in wei.
    public var value: UInt256
    /// The input data; the init code if the transaction creates a contract.
    public var data: [UInt8]

    public init(
        nonce: UInt64, gasPrice: UInt256, gasLimit: UInt64, to: Address?, value: UInt256 = .zero, data: [UInt8] = []
    ) {
        self.nonce = nonce
        self.gasPrice = gasPrice
        self.gasLimit = gasLimit
        self.to = to
        self.value = value
        self.data = data
    }

    /// The hash to sign (EIP-155).
    ///
    /// - Parameter chainID: nil for a transaction without replay protection.
    public func signingHash(chainID: UInt64?) -> Hash32 {
        var writer = RLPWriter()
        writer.list { list in
            encodeFields(to: &list)
            if let chainID {
                list.write(chainID)
                list.write(UInt64(0))
                list.write(UInt64(0))
            }
        }
        return Keccak256.hash(writer.bytes)
    }

    /// Signs the transaction with `key`.
    ///
    /// - Parameter chainID: nil for a transaction without replay protection. At most 2^63 - 19, so that `v` fits in 64
    ///   bits; a larger one traps.
    public func signed(by key: PrivateKey, chainID: UInt64?) -> Transaction {
        let signature = key.sign(signingHash(chainID: chainID))
        return Transaction(
            fields: encodeFields, v: Self.v(chainID: chainID) + UInt64(signature.recoveryID),
            r: UInt256(bigEndian: signature.r), s: UInt256(bigEndian: signature.s))
    }

    /// The transaction with a zero signature, for simulated calls.
    package var unsigned: Transaction { Transaction(fields: encodeFields, v: 0, r: .zero, s: .zero) }

    /// The value of `v` for the recovery ID 0 (EIP-155).
    static func v(chainID: UInt64?) -> UInt64 { chainID.map { $0 * 2 + 35 } ?? 27 }

    func encodeFields(to list: inout RLPWriter) {
        list.write(nonce)
        list.write(gasPrice)
        list.write(gasLimit)
        list.write(recipient: to)
        list.write(value)
        list.write(data)
    }
}

extension RLPWriter {
    /// Writes a recipient: 20 bytes, or the empty string for a contract creation.
    mutating func write(recipient: Address?) {
        if let recipient { write(recipient) } else { write([]) }
    }
}
