package import StarlingPrimitives

/// Reads the members of an object by name, each in constant time. An error says which member is wrong.
///
/// If a name occurs more than once, its last value counts.
package struct ObjectReader {
    /// Up to this number of members, a linear search is faster than an index.
    private static let maxUnindexed: Int = 16

    private let members: [JSON.Member]
    /// The position of each name's last member; nil for a small object.
    private let index: [String: Int]?

    /// - Parameter what: what is expected, for the error if it isn't an object.
    package init(_ json: JSON, _ what: String) throws(ArgumentError) {
        guard case .object(let members) = json else { throw .wrongKind(what) }
        self.members = members
        guard members.count > Self.maxUnindexed else {
            index = nil
            return
        }
        var index: [String: Int] = [:]
        for (position, member) in members.enumerated() { index[member.name] = position }
        self.index = index
    }

    /// Like `init(_:_:)`, but treats null as an empty object.
    package init(_ json: JSON, orEmpty what: String) throws(ArgumentError) {
        try self.init(json == .null ? .object([]) : json, what)
    }

    private func position(of name: String) -> Int? {
        if let index { index[name] } else { members.lastIndex { $0.name == name } }
    }

    /// The value of a member; nil if it is missing.
    package subscript(name: String) -> JSON? { position(of: name).map { members[$0].value } }

    /// The distinct member names, in order. Without deduplication, a caller could decode one large value many times.
    package var names: [String] {
        members.indices.filter { position(of: members[$0].name) == $0 }.map { members[$0].name }
    }

    /// Rejects unknown members. Use it where ignoring a misspelled name would change the result.
    package func allow(_ known: Set<String>) throws(ArgumentError) {
        if let unknown = members.first(where: { !known.contains($0.name) })?.name {
            throw ArgumentError("unknown field '\(unknown)'")
        }
    }

    /// Reads a member; nil if it is missing or null.
    package func optional<Value>(
        _ name: String, _ read: (JSON) throws(ArgumentError) -> Value
    ) throws(ArgumentError) -> Value? {
        guard let value = self[name], value != .null else { return nil }
        do throws(ArgumentError) {
            return try read(value)
        } catch {
            throw ArgumentError("\(name): \(error.description)")
        }
    }

    /// Reads a required member.
    package func member<Value>(
        _ name: String, _ read: (JSON) throws(ArgumentError) -> Value
    ) throws(ArgumentError) -> Value {
        guard let value = try optional(name, read) else { throw ArgumentError("missing required field '\(name)'") }
        return value
    }

    package func quantity(_ name: String) throws(ArgumentError) -> UInt64 {
        try member(name) { (value) throws(ArgumentError) in try value.quantity() }
    }

    package func optionalQuantity(_ name: String) throws(ArgumentError) -> UInt64? {
        try optional(name) { (value) throws(ArgumentError) in try value.quantity() }
    }

    package func optionalBig(_ name: String) throws(ArgumentError) -> UInt256? {
        try optional(name) { (value) throws(ArgumentError) in try value.bigQuantity() }
    }

    package func flag(_ name: String) throws(ArgumentError) -> Bool {
        try optional(name) { (value) throws(ArgumentError) in try value.flag() } ?? false
    }

    package func hash(_ name: String) throws(ArgumentError) -> Hash32 {
        try member(name) { (value) throws(ArgumentError) in try value.fixedBytes("common.Hash") }
    }

    package func optionalHash(_ name: String) throws(ArgumentError) -> Hash32? {
        try optional(name) { (value) throws(ArgumentError) in try value.fixedBytes("common.Hash") }
    }

    package func address(_ name: String) throws(ArgumentError) -> Address {
        try member(name) { (value) throws(ArgumentError) in try value.fixedBytes("common.Address") }
    }

    package func optionalAddress(_ name: String) throws(ArgumentError) -> Address? {
        try optional(name) { (value) throws(ArgumentError) in try value.fixedBytes("common.Address") }
    }

    package func bytes(_ name: String) throws(ArgumentError) -> [UInt8] {
        try member(name) { (value) throws(ArgumentError) in try value.bytes() }
    }

    package func optionalBytes(_ name: String) throws(ArgumentError) -> [UInt8]? {
        try optional(name) { (value) throws(ArgumentError) in try value.bytes() }
    }
}

extension JSON {
    /// The elements of an array, each read by `read`.
    package func list<Value>(_ read: (JSON) throws(ArgumentError) -> Value) throws(ArgumentError) -> [Value] {
        guard case .array(let elements) = self else { throw .wrongKind("an array") }
        var values: [Value] = []
        for element in elements { values.append(try read(element)) }
        return values
    }

    package func hashes() throws(ArgumentError) -> [Hash32] {
        try list { (value) throws(ArgumentError) in try value.fixedBytes("common.Hash") }
    }
}
