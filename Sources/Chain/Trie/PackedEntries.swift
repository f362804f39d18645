/// Key-value pairs in insertion order, stored in one buffer to avoid an allocation for each key and value.
package struct PackedEntries: Sendable {
    private var bytes: [UInt8] = []
    /// Where in `bytes` each key begins and ends, and where its value ends.
    private var bounds: [(start: Int, middle: Int, end: Int)] = []

    package init() {}

    package init(_ entries: some Sequence<([UInt8], [UInt8])>) {
        for (key, value) in entries { key.withUnsafeBytes { key in value.withUnsafeBytes { append(key, $0) } } }
    }

    package var count: Int { bounds.count }
    /// The size of all keys and values.
    package var byteCount: Int { bytes.count }

    package mutating func reserve(count: Int, bytes byteCount: Int) {
        bounds.reserveCapacity(count)
        bytes.reserveCapacity(byteCount)
    }

    package mutating func append(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
        let start = bytes.count
        bytes.append(addingCapacity: key.count + value.count) { span in
            span.withUnsafeMutableBufferPointer { buffer, initialized in
                let free = UnsafeMutableRawBufferPointer(buffer)[initialized...]
                UnsafeMutableRawBufferPointer(rebasing: free).copyMemory(from: key)
                UnsafeMutableRawBufferPointer(rebasing: free.dropFirst(key.count)).copyMemory(from: value)
                initialized += key.count + value.count
            }
        }
        bounds.append((start, start + key.count, bytes.count))
    }

    package func key(at index: Int) -> ArraySlice<UInt8> { bytes[bounds[index].start..<bounds[index].middle] }

    package func value(at index: Int) -> ArraySlice<UInt8> { bytes[bounds[index].middle..<bounds[index].end] }

    /// Calls `body` with an entry, and returns its result. The bytes are valid only during the call.
    package func withEntry<Value, Failure>(
        at index: Int, _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        let (start, middle, end) = bounds[index]
        return try bytes.withUnsafeBufferPointer { (buffer) throws(Failure) in
            let bytes = UnsafeRawBufferPointer(buffer)
            return try body(.init(rebasing: bytes[start..<middle]), .init(rebasing: bytes[middle..<end]))
        }
    }
}
