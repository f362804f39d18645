import StarlingPrimitives

/// A precompile's input, implicitly right-padded with zeros.
struct PrecompileInput {
    let bytes: UnsafeRawBufferPointer

    init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    /// The 32 bytes at an offset.
    subscript(word offset: Int) -> Hash32 {
        Hash32 { word in
            guard offset < bytes.count else { return }
            word.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[offset..<min(offset + 32, bytes.count)]))
        }
    }

    /// Calls `body` with `count` bytes from an offset on.
    func withBytes<R>(_ offset: Int, _ count: Int, _ body: (UnsafeRawBufferPointer) -> R) -> R {
        let present = UnsafeRawBufferPointer(rebasing: bytes.dropFirst(offset).prefix(count))
        if present.count == count { return body(present) }
        return ([UInt8](present) + [UInt8](repeating: 0, count: count - present.count)).withUnsafeBytes(body)
    }
}
