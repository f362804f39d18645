public import StarlingEthCrypto
public import StarlingRLP

/// Encodes as a string of 65 bytes, like the seals in a header.
extension Signature: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) { writer.write(bytes) }

    public init(from reader: inout RLPReader) throws(RLPError) {
        guard let signature = Signature(try reader.readBytes()) else { throw .invalidValue }
        self = signature
    }
}
