import StarlingPrimitives

/// The escaping of bytes in URLs (RFC 3986).
enum PercentEncoding {
    private static let unreserved: [UInt8] = Array(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~".utf8)

    static func encode(_ bytes: some Sequence<UInt8>, keeping kept: String = "") -> String {
        bytes.map { byte in
            unreserved.contains(byte) || kept.utf8.contains(byte)
                ? String(Unicode.Scalar(byte)) : "%" + Hex.encode([byte]).uppercased()
        }.joined()
    }

    /// A percent sign without two hexadecimal digits stays as it is.
    static func decode(_ text: String) -> String {
        var (rest, bytes): (ArraySlice<UInt8>, [UInt8]) = (Array(text.utf8)[...], [])
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"),
                let value = [UInt8](hex: String(decoding: rest.prefix(2), as: UTF8.self))?.first
            {
                bytes.append(value)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
