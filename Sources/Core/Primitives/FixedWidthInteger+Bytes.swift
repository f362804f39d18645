extension FixedWidthInteger {
    /// Reads an integer in network byte order. Fewer bytes than the type holds are zero-extended.
    ///
    /// Never traps: of too many bytes only the last ones count, and a signed type can become negative. Check the
    /// length of untrusted input first.
    @inlinable
    package init(bigEndianBytes bytes: some Sequence<UInt8>) {
        self = bytes.reduce(0) { $0 << 8 | Self(truncatingIfNeeded: $1) }
    }

    /// All bytes of the integer, the most significant first.
    @inlinable
    package var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}
