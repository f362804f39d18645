/// A struct that is encoded as the list of its properties. Give each a default value, and name them all in `fields`:
///
///     struct Vote: RLPStruct {
///         var round: UInt64 = 0
///         var block = Hash32()
///         static var fields: RLPFields<Self> { RLPFields(\.round, \.block) }
///     }
///
/// A property that is not in `fields` is neither sent nor signed. Decoding fails if the list has too few or too many
/// elements.
public protocol RLPStruct: RLPEncodable, RLPDecodable {
    /// Creates the default value, whose properties decoding then overwrites.
    init()

    /// The properties, in the order of the list.
    static var fields: RLPFields<Self> { get }
}

/// The properties of an `RLPStruct`.
public struct RLPFields<Root> {
    fileprivate struct Property {
        let write: (Root, inout RLPWriter) -> Void
        let read: (inout Root, inout RLPReader) throws(RLPError) -> Void

        init<Value: RLPCodable>(_ path: WritableKeyPath<Root, Value>) {
            write = { root, list in root[keyPath: path].encode(to: &list) }
            read = { (root, list) throws(RLPError) in root[keyPath: path] = try Value(from: &list) }
        }
    }

    fileprivate var properties: [Property] = []

    /// Creates the field list from key paths, in the order in which the properties are encoded.
    public init<each Value: RLPCodable>(_ paths: repeat WritableKeyPath<Root, each Value>) {
        for path in repeat each paths { properties.append(Property(path)) }
    }
}

extension RLPStruct {
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in for property in Self.fields.properties { property.write(self, &list) } }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        self.init()
        var list = try reader.readList()
        for property in Self.fields.properties { try property.read(&self, &list) }
        try list.expectEnd()
    }
}
