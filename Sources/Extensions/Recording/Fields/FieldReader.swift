/// Reads what a `FieldWriter` has written. The bytes are untrusted.
struct FieldReader: Sendable {
    private var rest: ArraySlice<UInt8>
    private var depth = 0

    /// The nesting limit. It exceeds that of JSON-RPC arguments.
    private static let maxDepth = 512

    init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

    var isAtEnd: Bool { rest.isEmpty }

    mutating func take<Value: Field>(_ type: Value.Type = Value.self) throws(MalformedField) -> Value {
        guard depth < Self.maxDepth else { throw MalformedField() }
        depth += 1
        defer { depth -= 1 }
        return try Value.read(from: &self)
    }

    mutating func byte() throws(MalformedField) -> UInt8 { try required(rest.popFirst()) }

    mutating func number() throws(MalformedField) -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            let next = try byte()
            value |= UInt64(next & 0x7f) << UInt64(shift)
            if next < 0x80 { return value }
        }
        throw MalformedField()
    }

    mutating func bytes() throws(MalformedField) -> [UInt8] {
        let count = try number()
        guard count <= rest.count else { throw MalformedField() }
        defer { rest = rest.dropFirst(Int(count)) }
        return Array(rest.prefix(Int(count)))
    }

    mutating func optionalBytes() throws(MalformedField) -> [UInt8]? { try byte() == 0 ? nil : bytes() }
}
