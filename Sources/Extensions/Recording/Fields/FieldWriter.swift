/// Encodes the fields of one entry. It reuses its buffer, so that an entry needs no allocation.
///
/// It is `@unchecked Sendable`: its owner uses it under a lock, or on one thread.
final class FieldWriter: @unchecked Sendable {
    @exclusivity(unchecked) private var memory = UnsafeMutableRawPointer.allocate(byteCount: 256, alignment: 8)
    @exclusivity(unchecked) private var capacity = 256
    @exclusivity(unchecked) private var count = 0

    deinit { memory.deallocate() }

    /// The encoded bytes, valid until the next write.
    var written: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: memory, count: count) }

    func clear() { count = 0 }

    @discardableResult
    func put(_ value: some Field) -> FieldWriter {
        value.write(to: self)
        return self
    }

    @discardableResult
    func byte(_ value: UInt8) -> FieldWriter {
        reserve(1).storeBytes(of: value, as: UInt8.self)
        return self
    }

    /// Writes an unsigned LEB128 integer.
    @discardableResult
    func number(_ value: UInt64) -> FieldWriter {
        var rest = value
        while rest >= 0x80 {
            byte(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        return byte(UInt8(rest))
    }

    @discardableResult
    func bytes(_ value: [UInt8]) -> FieldWriter { value.withUnsafeBytes { bytes($0) } }

    @discardableResult
    func bytes(_ value: UnsafeRawBufferPointer) -> FieldWriter {
        number(UInt64(value.count))
        if let start = value.baseAddress { reserve(value.count).copyMemory(from: start, byteCount: value.count) }
        return self
    }

    @discardableResult
    func optionalBytes(_ value: [UInt8]?) -> FieldWriter { if let value { byte(1).bytes(value) } else { byte(0) } }

    private func reserve(_ size: Int) -> UnsafeMutableRawPointer {
        if count + size > capacity { grow(to: max(2 * capacity, count + size)) }
        defer { count += size }
        return memory + count
    }

    private func grow(to size: Int) {
        let larger = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 8)
        larger.copyMemory(from: memory, byteCount: count)
        memory.deallocate()
        (memory, capacity) = (larger, size)
    }
}
