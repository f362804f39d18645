package import Chain
package import Primitives

/// A streaming JSON encoder for Ethereum's JSON-RPC objects. It writes into one growing buffer, and builds no tree and no strings.
///
/// It inserts the commas itself. The caller balances each `begin` with an `end`. Member names are written without escaping.
/// A method that takes a name writes a member of an object, and writes a nil value as `null`.
package struct JSONWriter: ~Copyable {
    private var start: UnsafeMutableRawPointer
    private var capacity: Int
    private var count: Int = 0
    /// Whether the last thing written was a value, so that a comma must precede the next one.
    private var needsComma: Bool = false

    /// Returns the text that `body` writes.
    ///
    /// - Parameter capacity: the expected size in bytes. The buffer grows if the text is longer.
    package static func text(capacity: Int = 2048, _ body: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer: JSONWriter = JSONWriter(capacity: capacity)
        body(&writer)
        return [UInt8](UnsafeRawBufferPointer(start: writer.start, count: writer.count))
    }

    private init(capacity: Int) {
        self.capacity = max(1, capacity)
        start = UnsafeMutableRawPointer.allocate(byteCount: max(1, capacity), alignment: 1)
    }

    deinit { start.deallocate() }

    // MARK: Structure

    package mutating func beginObject() { begin(UInt8(ascii: "{")) }

    package mutating func endObject() { end(UInt8(ascii: "}")) }

    package mutating func beginArray() { begin(UInt8(ascii: "[")) }

    package mutating func beginArray(_ name: StaticString) {
        key(name)
        beginArray()
    }

    package mutating func endArray() { end(UInt8(ascii: "]")) }

    /// Writes the name of a member, whose value must follow. Unlike a static name, it is escaped.
    package mutating func key(escaping name: String) {
        value(.string(name))
        put(UInt8(ascii: ":"))
        needsComma = false
    }

    // MARK: Values

    package mutating func value(_ value: JSON) {
        value.encoded.withUnsafeBytes { text in
            beginValue(maxBytes: text.count)
            copy(text)
        }
    }

    package mutating func data(_ hash: Hash32) { withUnsafeBytes(of: hash) { hex($0) } }

    // MARK: Members

    package mutating func bool(_ name: StaticString, _ value: Bool) {
        key(name)
        literal(value ? "true" : "false")
    }

    /// Writes a number as `0x` and hexadecimal digits without leading zeros.
    package mutating func quantity(_ name: StaticString, _ value: UInt64?) {
        key(name)
        guard let value else { return literal("null") }
        beginHex(maxDigits: 16)
        digits(of: value, count: max(1, (67 - value.leadingZeroBitCount) / 4))
        store(UInt8(ascii: "\""))
    }

    package mutating func quantity(_ name: StaticString, _ value: UInt256) {
        if let small: UInt64 = value.uint64 { return quantity(name, small) }
        key(name)
        beginHex(maxDigits: 64)
        let total: Int = (value.bitWidth + 3) / 4
        if total > 48 { digits(of: value.limbs.3, count: total - 48) }
        if total > 32 { digits(of: value.limbs.2, count: min(16, total - 32)) }
        digits(of: value.limbs.1, count: min(16, total - 16))
        digits(of: value.limbs.0, count: 16)
        store(UInt8(ascii: "\""))
    }

    /// Writes bytes as `0x` and two hexadecimal digits for each.
    package mutating func data(_ name: StaticString, _ bytes: ArraySlice<UInt8>) {
        key(name)
        bytes.withUnsafeBytes { hex($0) }
    }

    package mutating func data(_ name: StaticString, _ hash: Hash32?) {
        key(name)
        if let hash { data(hash) } else { literal("null") }
    }

    package mutating func data(_ name: StaticString, _ address: Address?) {
        key(name)
        if let address { withUnsafeBytes(of: address) { hex($0) } } else { literal("null") }
    }

    package mutating func data(_ name: StaticString, _ bloom: Bloom) {
        key(name)
        withUnsafeBytes(of: bloom) { hex($0) }
    }

    package mutating func data(_ name: StaticString, _ hashes: [Hash32]) {
        beginArray(name)
        for hash in hashes { data(hash) }
        endArray()
    }
}

// Tokens. Each of these methods reserves the capacity that it needs.
extension JSONWriter {
    private mutating func begin(_ bracket: UInt8) {
        beginValue(maxBytes: 1)
        store(bracket)
        needsComma = false
    }

    private mutating func end(_ bracket: UInt8) {
        put(bracket)
        needsComma = true
    }

    private mutating func put(_ byte: UInt8) {
        reserve(1)
        store(byte)
    }

    private mutating func key(_ name: StaticString) {
        beginValue(maxBytes: name.utf8CodeUnitCount + 3)
        store(UInt8(ascii: "\""))
        copy(UnsafeRawBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
        store(UInt8(ascii: "\""))
        store(UInt8(ascii: ":"))
        needsComma = false
    }

    private mutating func literal(_ text: StaticString) {
        beginValue(maxBytes: text.utf8CodeUnitCount)
        copy(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    private mutating func hex(_ bytes: UnsafeRawBufferPointer) {
        beginHex(maxDigits: 2 * bytes.count)
        let (output, whole): (UnsafeMutableRawPointer, Int) = (start + count, bytes.count & ~3)
        var offset: Int = 0
        while offset < whole {
            let word: UInt32 = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
            output.storeBytes(of: Self.hexDigits(word).littleEndian, toByteOffset: 2 &* offset, as: UInt64.self)
            offset &+= 4
        }
        count += 2 * whole
        for index in whole..<bytes.count { digits(of: UInt64(bytes[index]), count: 2) }
        store(UInt8(ascii: "\""))
    }

    /// Writes `"0x`, and reserves capacity for the digits and the closing quote.
    private mutating func beginHex(maxDigits: Int) {
        beginValue(maxBytes: maxDigits + 4)
        store(UInt8(ascii: "\""))
        store(UInt8(ascii: "0"))
        store(UInt8(ascii: "x"))
    }

    /// Writes a comma if one is needed, and reserves capacity for the value.
    private mutating func beginValue(maxBytes: Int) {
        reserve(maxBytes + 1)
        if needsComma { store(UInt8(ascii: ",")) }
        needsComma = true
    }
}

// The buffer. `store`, `copy` and `digits` don't check the capacity: the caller has reserved it.
extension JSONWriter {
    private mutating func reserve(_ bytes: Int) {
        if capacity - count < bytes { grow(to: max(count + bytes, 2 * capacity)) }
    }

    @inline(never)
    private mutating func grow(to size: Int) {
        let larger: UnsafeMutableRawPointer = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 1)
        larger.copyMemory(from: start, byteCount: count)
        start.deallocate()
        (start, capacity) = (larger, size)
    }

    private mutating func store(_ byte: UInt8) {
        assert(count < capacity)
        start.storeBytes(of: byte, toByteOffset: count, as: UInt8.self)
        count &+= 1
    }

    private mutating func copy(_ bytes: UnsafeRawBufferPointer) {
        assert(bytes.count <= capacity - count)
        guard let source: UnsafeRawPointer = bytes.baseAddress else { return }
        (start + count).copyMemory(from: source, byteCount: bytes.count)
        count &+= bytes.count
    }

    /// Writes the `count` least significant hexadecimal digits of `value`.
    private mutating func digits(of value: UInt64, count: Int) {
        let alphabet: StaticString = "0123456789abcdef"
        var shift: Int = 4 * count
        while shift > 0 {
            shift &-= 4
            store(alphabet.utf8Start[Int(truncatingIfNeeded: value &>> UInt64(truncatingIfNeeded: shift)) & 15])
        }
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
