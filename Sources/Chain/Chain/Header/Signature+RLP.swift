public import EthCrypto
public import RLP

/// A string of 65 bytes, as the seals of a header are.
extension Signature: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) { writer.write(bytes) }

    public init(from reader: inout RLPReader) throws(RLPError) {
        guard let signature = Signature(try reader.readBytes()) else { throw .invalidValue }
        self = signature
    }
}
