extension FixedWidthInteger {
    /// All bytes, in network byte order.
    var wireBytes: [UInt8] { Swift.withUnsafeBytes(of: bigEndian) { Array($0) } }
}

extension ArraySlice<UInt8> {
    func bigEndianValue<Value: FixedWidthInteger & UnsignedInteger>() -> Value { reduce(0) { $0 << 8 | Value($1) } }
}
