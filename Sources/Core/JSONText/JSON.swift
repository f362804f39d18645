/// A JSON value (RFC 8259).
///
/// Numbers keep their text, so that none loses digits. Objects keep the order of their members.
public indirect enum JSON: Hashable, Sendable {
    case object([Member])
    case array([JSON])
    case string(String)
    /// A number, as its text.
    case number(String)
    case bool(Bool)
    case null

    /// A member of an object: a name and its value.
    public struct Member: Hashable, Sendable {
        /// The name; it may occur more than once in an object.
        public var name: String
        /// The value.
        public var value: JSON

        /// Creates a member.
        @inlinable
        public init(_ name: String, _ value: JSON) {
            self.name = name
            self.value = value
        }
    }

    /// The value of the last member with this name, or nil if there is none or this isn't an object.
    ///
    /// - Complexity: O(members).
    @inlinable
    public subscript(name: String) -> JSON? {
        guard case .object(let members) = self else { return nil }
        return members.last { $0.name == name }?.value
    }

    /// The text of a string; nil for other values.
    @inlinable
    public var string: String? {
        if case .string(let text) = self { text } else { nil }
    }

    /// The elements of an array; nil for other values.
    @inlinable
    public var array: [JSON]? {
        if case .array(let elements) = self { elements } else { nil }
    }
}

extension JSON: ExpressibleByDictionaryLiteral, ExpressibleByArrayLiteral, ExpressibleByStringLiteral,
    ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral, ExpressibleByNilLiteral
{
    @inlinable
    public init(dictionaryLiteral elements: (String, JSON)...) { self = .object(elements.map { Member($0.0, $0.1) }) }
    @inlinable
    public init(arrayLiteral elements: JSON...) { self = .array(elements) }
    @inlinable
    public init(stringLiteral value: String) { self = .string(value) }
    @inlinable
    public init(booleanLiteral value: Bool) { self = .bool(value) }
    @inlinable
    public init(integerLiteral value: Int64) { self = .number(String(value)) }
    @inlinable
    public init(nilLiteral: ()) { self = .null }
}
