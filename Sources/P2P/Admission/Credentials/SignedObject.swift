import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// The kinds of credentials and revocations, with their shared envelope: an RLP list that begins with the kind.
enum SignedObject: UInt8 {
    case custom, invitation, voucher, revocation

    func encode(_ writeFields: (inout RLPWriter) -> Void) -> [UInt8] {
        var writer: RLPWriter = RLPWriter()
        writer.list { list in
            list.write(rawValue)
            writeFields(&list)
        }
        return writer.bytes
    }

    /// Returns the hash to sign. Its prefix and kind keep the signature from being valid for anything else.
    func signingHash(_ writeFields: (inout RLPWriter) -> Void) -> Hash32 {
        Keccak256.hash(Array("starling admission".utf8) + encode(writeFields))
    }

    /// Decodes an envelope. `readFields` must read all fields.
    static func decode<Value>(
        _ bytes: [UInt8], _ readFields: (SignedObject, inout RLPReader) throws(CredentialError) -> Value
    ) throws(CredentialError) -> Value {
        guard bytes.count <= Credential.maxBytes else { throw .oversized(bytes: bytes.count) }
        var reader: RLPReader = RLPReader(bytes)
        var fields: RLPReader = try reader.list()
        guard let kind = SignedObject(rawValue: try fields.number()) else { throw .wrongKind }
        let value: Value = try readFields(kind, &fields)
        guard fields.isAtEnd, reader.isAtEnd else { throw .malformed }
        return value
    }
}

// Readers that report every RLP error as `CredentialError.malformed`.
extension RLPReader {
    mutating func field<Value>(_ read: (inout RLPReader) throws(RLPError) -> Value) throws(CredentialError) -> Value {
        do { return try read(&self) } catch { throw .malformed }
    }

    mutating func list() throws(CredentialError) -> RLPReader {
        try field { (reader) throws(RLPError) in try reader.readList() }
    }

    mutating func hash() throws(CredentialError) -> Hash32 {
        try field { (reader) throws(RLPError) in try reader.read(Hash32.self) }
    }

    mutating func address() throws(CredentialError) -> Address {
        try field { (reader) throws(RLPError) in try reader.read(Address.self) }
    }

    mutating func number<Value: FixedWidthInteger & UnsignedInteger>() throws(CredentialError) -> Value {
        try field { (reader) throws(RLPError) in try reader.read(Value.self) }
    }

    /// Reads a signature of `hash`, and recovers its signer.
    mutating func signature(of hash: Hash32) throws(CredentialError) -> (signature: Signature, signer: Address) {
        let bytes: ArraySlice<UInt8> = try field { (reader) throws(RLPError) in try reader.readBytes() }
        guard let signature = Signature(bytes), signature.hasLowS, let key = try? signature.recover(hash) else {
            throw .badSignature
        }
        return (signature, key.address)
    }
}
