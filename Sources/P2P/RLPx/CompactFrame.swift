import StarlingPrimitives

/// The frames of a stream that encrypts by itself: `code (2 bytes) ‖ length (3 bytes) ‖ payload`, big-endian.
enum CompactFrame {
    static let headerBytes: Int = 5

    /// Appends a frame. The caller has checked that the payload fits.
    static func append(code: UInt64, payload: Span<UInt8>, to output: inout [UInt8]) throws(RLPxError) {
        guard code <= UInt16.max else { throw .invalidMessageCode }
        let header: UInt64 = code << 24 | UInt64(payload.count)
        withUnsafeBytes(of: header.bigEndian) { output += $0.suffix(headerBytes) }
        payload.withUnsafeBytes { output += $0 }
    }

    /// Reads the header at the start of `bytes`; nil while it is incomplete.
    static func header(of bytes: ArraySlice<UInt8>) -> (code: UInt64, payloadBytes: Int)? {
        guard bytes.count >= headerBytes else { return nil }
        let header = UInt64(bigEndianBytes: bytes.prefix(headerBytes))
        return (header >> 24, Int(header & 0xff_ffff))
    }
}
