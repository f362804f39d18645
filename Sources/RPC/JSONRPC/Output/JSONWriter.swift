package import StarlingBlocks
package import StarlingPrimitives

/// A streaming JSON encoder for Ethereum's JSON-RPC objects. It writes into one growing buffer, and builds no tree and no strings.
///
/// It inserts the commas itself. The caller balances each `begin` with an `end`. Member names are written without escaping.
/// A method that takes a name writes a member of an object, and writes a nil value as `null`.
package struct JSONWriter: ~Copyable {
    private var buffer: TextBuffer
    /// Whether the last thing written was a value, so that a comma must precede the next one.
    private var needsComma: Bool = false

    /// Returns the text that `body` writes.
    ///
    /// - Parameter capacity: the expected size in bytes. The buffer grows if the text is longer.
    package static func text(capacity: Int = 2048, _ body: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer: JSONWriter = JSONWriter(capacity: capacity)
        body(&writer)
        return [UInt8](writer.bytes)
    }

    package init(capacity: Int) { buffer = TextBuffer(capacity: capacity) }

    /// The text so far. It is valid until the next change.
    package var bytes: UnsafeRawBufferPointer { buffer.bytes }

    /// Discards the text, and keeps the buffer.
    package mutating func removeAll() {
        buffer.removeAll()
        needsComma = false
    }

    // MARK: Structure

    package mutating func beginObject() { begin(UInt8(ascii: "{")) }

    package mutating func beginObject(_ name: StaticString) {
        key(name)
        beginObject()
    }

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
        buffer.put(UInt8(ascii: ":"))
        needsComma = false
    }

    /// Writes a member whose name and value are 32-byte words, such as a storage slot.
    package mutating func member(_ name: Hash32, _ value: Hash32) {
        data(name)
        buffer.put(UInt8(ascii: ":"))
        needsComma = false
        data(value)
    }

    // MARK: Values

    package mutating func value(_ value: JSON) { encoded(value.encoded) }

    /// Writes a value that is already JSON text.
    package mutating func encoded(_ value: [UInt8]) {
        value.withUnsafeBytes { text in
            beginValue(maxBytes: text.count)
            buffer.copy(text)
        }
    }

    package mutating func data(_ hash: Hash32) { withUnsafeBytes(of: hash) { hex($0) } }

    package mutating func data(_ bytes: UnsafeRawBufferPointer) { hex(bytes) }

    /// Writes a JSON number.
    package mutating func number(_ value: UInt64) {
        beginValue(maxBytes: 20)
        buffer.decimal(value)
    }

    // MARK: Members

    package mutating func null(_ name: StaticString) {
        key(name)
        literal("null")
    }

    package mutating func number(_ name: StaticString, _ value: UInt64) {
        key(name)
        number(value)
    }

    package mutating func string(_ name: StaticString, _ text: String) {
        key(name)
        value(.string(text))
    }

    package mutating func encoded(_ name: StaticString, _ value: [UInt8]) {
        key(name)
        encoded(value)
    }

    package mutating func data(_ name: StaticString, buffer: UnsafeRawBufferPointer) {
        key(name)
        hex(buffer)
    }

    package mutating func bool(_ name: StaticString, _ value: Bool) {
        key(name)
        literal(value ? "true" : "false")
    }

    /// Writes a number as `0x` and hexadecimal digits without leading zeros.
    package mutating func quantity(_ name: StaticString, _ value: UInt64?) {
        key(name)
        if let value { smallQuantity(value) } else { literal("null") }
    }

    private mutating func smallQuantity(_ value: UInt64) {
        beginHex(maxDigits: 16)
        buffer.digits(of: value, count: max(1, (67 - value.leadingZeroBitCount) / 4))
        buffer.store(UInt8(ascii: "\""))
    }

    package mutating func quantity(_ name: StaticString, _ value: UInt256) {
        key(name)
        quantity(value)
    }

    package mutating func quantity(_ value: UInt256) {
        if let small: UInt64 = value.uint64 { return smallQuantity(small) }
        beginHex(maxDigits: 64)
        let total: Int = (value.bitWidth + 3) / 4
        if total > 48 { buffer.digits(of: value.limbs.3, count: total - 48) }
        if total > 32 { buffer.digits(of: value.limbs.2, count: min(16, total - 32)) }
        buffer.digits(of: value.limbs.1, count: min(16, total - 16))
        buffer.digits(of: value.limbs.0, count: 16)
        buffer.store(UInt8(ascii: "\""))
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
        buffer.store(bracket)
        needsComma = false
    }

    private mutating func end(_ bracket: UInt8) {
        buffer.put(bracket)
        needsComma = true
    }

    private mutating func key(_ name: StaticString) {
        beginValue(maxBytes: name.utf8CodeUnitCount + 3)
        buffer.store(UInt8(ascii: "\""))
        buffer.copy(UnsafeRawBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
        buffer.store(UInt8(ascii: "\""))
        buffer.store(UInt8(ascii: ":"))
        needsComma = false
    }

    private mutating func literal(_ text: StaticString) {
        beginValue(maxBytes: text.utf8CodeUnitCount)
        buffer.copy(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    private mutating func hex(_ bytes: UnsafeRawBufferPointer) {
        beginHex(maxDigits: 2 * bytes.count)
        buffer.digits(of: bytes)
        buffer.store(UInt8(ascii: "\""))
    }

    /// Writes `"0x`, and reserves capacity for the digits and the closing quote.
    private mutating func beginHex(maxDigits: Int) {
        beginValue(maxBytes: maxDigits + 4)
        buffer.store(UInt8(ascii: "\""))
        buffer.store(UInt8(ascii: "0"))
        buffer.store(UInt8(ascii: "x"))
    }

    /// Writes a comma if one is needed, and reserves capacity for the value.
    private mutating func beginValue(maxBytes: Int) {
        buffer.reserve(maxBytes + 1)
        if needsComma { buffer.store(UInt8(ascii: ",")) }
        needsComma = true
    }
}
