public import StarlingPrimitives

/// The parameters of a call.
///
/// Each getter checks the parameter at an index and throws error -32602 with go-ethereum's wording, `invalid argument
/// n: …`, if it is missing or of another type.
public struct RPCArguments: Sendable {
    private let values: [JSON]

    /// - Throws: if a required parameter is missing, or if there are too many.
    init(_ values: [JSON], of method: RPCMethod) throws(RPCError) {
        guard values.count <= method.parameters.count else {
            throw .invalidParameters("too many arguments, want at most \(method.parameters.count)")
        }
        for index in 0..<method.requiredCount where index >= values.count || values[index] == .null {
            throw .invalidParameters("missing value for required argument \(index)")
        }
        self.values = values
    }

    /// The parameter at `index`; nil if it was left out or is null.
    public subscript(index: Int) -> JSON? {
        guard values.indices.contains(index), values[index] != .null else { return nil }
        return values[index]
    }

    /// Reads a required parameter.
    package func value<Value>(
        _ index: Int, _ read: (JSON) throws(ArgumentError) -> Value
    ) throws(RPCError) -> Value {
        guard let value = self[index] else { throw .invalidParameters("missing value for required argument \(index)") }
        do throws(ArgumentError) {
            return try read(value)
        } catch {
            throw .invalidArgument(index, error.description)
        }
    }

    /// Reads an optional parameter.
    package func optional<Value>(
        _ index: Int, _ read: (JSON) throws(ArgumentError) -> Value
    ) throws(RPCError) -> Value? {
        self[index] == nil ? nil : try value(index, read)
    }

    /// An address: `0x` and 40 hexadecimal digits.
    public func address(_ index: Int) throws(RPCError) -> Address {
        try value(index) { (value) throws(ArgumentError) in try value.fixedBytes("common.Address") }
    }

    /// A hash: `0x` and 64 hexadecimal digits.
    public func hash(_ index: Int) throws(RPCError) -> Hash32 {
        try value(index) { (value) throws(ArgumentError) in try value.fixedBytes("common.Hash") }
    }

    /// Any number of bytes: `0x` and two hexadecimal digits for each.
    public func bytes(_ index: Int) throws(RPCError) -> [UInt8] {
        try value(index) { (value) throws(ArgumentError) in try value.bytes() }
    }

    /// A number in any form that clients send: `0x` and hexadecimal digits, also with leading zeros, a JSON number, or
    /// decimal digits in a string.
    public func count(_ index: Int) throws(RPCError) -> UInt64 {
        try value(index) { (value) throws(ArgumentError) in try value.looseQuantity() }
    }

    /// As `count`; nil if it was left out.
    public func optionalCount(_ index: Int) throws(RPCError) -> UInt64? {
        try optional(index) { (value) throws(ArgumentError) in try value.looseQuantity() }
    }

    /// A number: `0x` and hexadecimal digits without leading zeros.
    public func quantity(_ index: Int) throws(RPCError) -> UInt64 {
        try value(index) { (value) throws(ArgumentError) in try value.quantity() }
    }

    /// A string.
    public func text(_ index: Int) throws(RPCError) -> String {
        try value(index) { (value) throws(ArgumentError) in try value.text() }
    }

    /// True or false; false if it was left out.
    public func flag(_ index: Int) throws(RPCError) -> Bool {
        let flag = try optional(index) { (value) throws(ArgumentError) in try value.flag() }
        return flag ?? false
    }

    /// A block's number or tag.
    package func blockNumber(_ index: Int) throws(RPCError) -> BlockSelector {
        try value(index) { (value) throws(ArgumentError) in try BlockSelector(number: value) }
    }

    /// A block's number, tag or hash, or an object of EIP-1898; the latest block if it was left out.
    package func block(_ index: Int) throws(RPCError) -> BlockSelector {
        let block = try optional(index) { (value) throws(ArgumentError) in try BlockSelector(value) }
        return block ?? .latest
    }

    /// A list of numbers; empty if it was left out.
    package func percentiles(_ index: Int) throws(RPCError) -> [Double] {
        let list = try optional(index) { (value) throws(ArgumentError) in try value.doubles() }
        return list ?? []
    }
}

/// The reason why a parameter is invalid.
package struct ArgumentError: Error {
    package let description: String

    package init(_ description: String) { self.description = description }

    package static func wrongKind(_ wanted: String) -> ArgumentError { ArgumentError("expected \(wanted)") }
}
