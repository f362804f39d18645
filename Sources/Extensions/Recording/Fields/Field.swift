/// A value that can be encoded in a recording entry. An enum's encoding begins with a tag byte.
protocol Field {
    func write(to out: FieldWriter)
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self
}

/// The bytes don't decode as the expected type.
struct MalformedField: Error {}

/// Unwraps a value, or throws if it is nil.
func required<Value>(_ value: Value?) throws(MalformedField) -> Value {
    guard let value else { throw MalformedField() }
    return value
}
