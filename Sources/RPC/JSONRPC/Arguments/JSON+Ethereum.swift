// `JSON` is part of this module's API, so importing NodeRPC is enough to use it.
@_exported public import StarlingJSONText
public import StarlingPrimitives

extension JSON {
    /// A number in Ethereum's JSON-RPC: `0x` and hexadecimal digits without leading zeros.
    public static func quantity(_ value: UInt64) -> JSON { .string("0x" + String(value, radix: 16)) }

    /// A number in Ethereum's JSON-RPC: `0x` and hexadecimal digits without leading zeros.
    public static func quantity(_ value: UInt256) -> JSON { .string(value.hexQuantity) }

    package static func quantity(_ value: Int) -> JSON { .quantity(UInt64(max(0, value))) }

    /// Bytes in Ethereum's JSON-RPC: `0x` and two hexadecimal digits for each.
    @inlinable
    public static func data(_ bytes: some Collection<UInt8>) -> JSON { .string("0x" + Hex.encode(bytes)) }

    /// A hash or an address: `0x` and two hexadecimal digits for each byte.
    public static func data(_ value: some FixedBytes) -> JSON { .string(value.description) }

    /// Returns `write(value)`, or JSON null if `value` is nil.
    package static func optional<Value>(_ value: Value?, _ write: (Value) -> JSON) -> JSON { value.map(write) ?? .null }

    /// The shortest decimal number that is read back as the same value; null for infinity and NaN.
    package static func double(_ value: Double) -> JSON {
        guard value.isFinite else { return .null }
        let text = "\(value)"
        return .number(text.hasSuffix(".0") ? String(text.dropLast(2)) : text)
    }
}

extension [JSON.Member] {
    package mutating func append(_ name: String, _ value: JSON) { append(JSON.Member(name, value)) }
}
