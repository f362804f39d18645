extension FixedWidthInteger {
    /// All bytes, in network byte order.
    var wireBytes: [UInt8] { Swift.withUnsafeBytes(of: bigEndian) { Array($0) } }
}
