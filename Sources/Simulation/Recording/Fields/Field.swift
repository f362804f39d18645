/// A value in an entry of a record. The cases of an enum begin with a byte, their tag.
protocol Field {
    func write(to out: FieldWriter)
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self
}

/// Bytes that aren't the value that belongs there.
struct MalformedField: Error {}

/// The value, which must be there.
func required<Value>(_ value: Value?) throws(MalformedField) -> Value {
    guard let value else { throw MalformedField() }
    return value
}
