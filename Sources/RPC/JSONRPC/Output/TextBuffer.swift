/// The growing buffer of a `JSONWriter`. Only `put` checks the capacity: before any other write, the caller must `reserve` it.
struct TextBuffer: ~Copyable {
    private var start: UnsafeMutableRawPointer
    private var capacity: Int
    private var count: Int = 0

    init(capacity: Int) {
        self.capacity = max(1, capacity)
        start = UnsafeMutableRawPointer.allocate(byteCount: max(1, capacity), alignment: 1)
    }

    deinit { start.deallocate() }

    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: start, count: count) }

    mutating func removeAll() { count = 0 }

    mutating func put(_ byte: UInt8) {
        reserve(1)
        store(byte)
    }

    mutating func reserve(_ bytes: Int) {
        if capacity - count < bytes { grow(to: max(count + bytes, 2 * capacity)) }
    }

    @inline(never)
    private mutating func grow(to size: Int) {
        let larger: UnsafeMutableRawPointer = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 1)
        larger.copyMemory(from: start, byteCount: count)
        start.deallocate()
        (start, capacity) = (larger, size)
    }

    mutating func store(_ byte: UInt8) {
        assert(count < capacity)
        start.storeBytes(of: byte, toByteOffset: count, as: UInt8.self)
        count &+= 1
    }

    mutating func copy(_ bytes: UnsafeRawBufferPointer) {
        assert(bytes.count <= capacity - count)
        guard let source: UnsafeRawPointer = bytes.baseAddress else { return }
        (start + count).copyMemory(from: source, byteCount: bytes.count)
        count &+= bytes.count
    }

    /// Writes the `count` least significant hexadecimal digits of `value`.
    mutating func digits(of value: UInt64, count: Int) {
        let alphabet: StaticString = "0123456789abcdef"
        var shift: Int = 4 * count
        while shift > 0 {
            shift &-= 4
            store(alphabet.utf8Start[Int(truncatingIfNeeded: value &>> UInt64(truncatingIfNeeded: shift)) & 15])
        }
    }

    /// Writes two hexadecimal digits for each byte.
    mutating func digits(of bytes: UnsafeRawBufferPointer) {
        let (output, whole): (UnsafeMutableRawPointer, Int) = (start + count, bytes.count & ~3)
        var offset: Int = 0
        while offset < whole {
            let word: UInt32 = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
            output.storeBytes(of: Self.hexDigits(word).littleEndian, toByteOffset: 2 &* offset, as: UInt64.self)
            offset &+= 4
        }
        count += 2 * whole
        for index in whole..<bytes.count { digits(of: UInt64(bytes[index]), count: 2) }
    }

    /// Writes up to 20 decimal digits.
    mutating func decimal(_ value: UInt64) {
        let first = count
        var rest = value
        repeat {
            store(UInt8(truncatingIfNeeded: 0x30 &+ rest % 10))
            rest /= 10
        } while rest > 0
        var written = UnsafeMutableRawBufferPointer(start: start + first, count: count - first)
        written.reverse()
    }

    /// The eight ASCII digits of four bytes, computed in one register. The first byte and the first digit are the least significant.
    private static func hexDigits(_ word: UInt32) -> UInt64 {
        var spread: UInt64 = UInt64(word)
        spread = (spread | spread << 16) & 0x0000_ffff_0000_ffff
        spread = (spread | spread << 8) & 0x00ff_00ff_00ff_00ff
        let nibbles: UInt64 = (spread >> 4 | spread << 8) & 0x0f0f_0f0f_0f0f_0f0f
        // Adding 6 carries into the fifth bit exactly for 10 to 15, whose letters begin 39 characters after the one that follows "9".
        let isLetter: UInt64 = ((nibbles &+ 0x0606_0606_0606_0606) >> 4) & 0x0101_0101_0101_0101
        return nibbles &+ 0x3030_3030_3030_3030 &+ isLetter &* 39
    }
}
