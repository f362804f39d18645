extension NodeRecord: CustomStringConvertible {
    /// The text form: `enr:` followed by unpadded URL-safe base64 (EIP-778).
    public var description: String { "enr:" + BitText.base64URL.encode(encoded) }

    /// Parses the `enr:` text form and verifies the signature.
    public init(text: some StringProtocol) throws(NodeRecordError) {
        // Text that is too long for the largest record isn't decoded at all.
        guard text.utf8.count <= 4 + Self.maxByteCount / 3 * 4 else { throw .tooLarge(text.utf8.count * 3 / 4) }
        guard text.hasPrefix("enr:") else { throw .missingPrefix }
        guard let bytes = BitText.base64URL.decode(text.utf8.dropFirst(4)) else { throw .invalidBase64 }
        try self.init(encoded: bytes)
    }
}
