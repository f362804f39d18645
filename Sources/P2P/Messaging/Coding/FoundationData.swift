import StarlingRLP

/// Converts Foundation's `Data` in bulk. Its `Codable` form is a list of integers.
///
/// The type is recognized by name, because importing it would link Foundation into every program that uses StarlingP2P.
enum FoundationData {
    /// Returns the type if it is `Data`.
    static func matching(_ type: Any.Type) -> (any RangeReplaceableCollection.Type)? {
        guard let collection = type as? any RangeReplaceableCollection.Type else { return nil }
        let name = String(reflecting: type)
        return name == "FoundationEssentials.Data" || name == "Foundation.Data" ? collection : nil
    }

    /// Returns the bytes of the value if it is a `Data`.
    static func bytes<Value>(of value: Value) -> [UInt8]? {
        func copy(_ data: some Sequence) -> [UInt8]? { cast(Array(data), to: [UInt8].self) }
        guard matching(Value.self) != nil, let data = value as? any Sequence else { return nil }
        return copy(data)
    }

    /// Creates a value of the type that `matching` returned.
    static func make<Bytes: RangeReplaceableCollection, Value>(
        _ type: Bytes.Type, from bytes: [UInt8]
    ) throws(RLPError) -> Value {
        guard let elements = cast(bytes, to: [Bytes.Element].self), let value = Bytes(elements) as? Value else {
            throw .invalidValue
        }
        return value
    }

    /// Encodes each byte as an RLP integer. The loop over pointers is fast in debug builds too.
    static func listPayload(of bytes: ArraySlice<UInt8>) -> [UInt8] {
        bytes.withUnsafeBufferPointer { input in
            [UInt8](unsafeUninitializedCapacity: 2 * input.count) { output, written in
                guard let source = input.baseAddress, let target = output.baseAddress else { return }
                let count = input.count
                var index = 0
                while index < count {
                    let byte = source[index]
                    if byte >= 0x80 {
                        target[written] = 0x81
                        written += 1
                    }
                    target[written] = byte == 0 ? 0x80 : byte
                    written += 1
                    index += 1
                }
            }
        }
    }

    /// Reads a list of integers below 256.
    static func readList(from reader: inout RLPReader) throws(RLPError) -> [UInt8] {
        let payload = try reader.readList().remaining
        var isValid = true
        let bytes = payload.withUnsafeBufferPointer { input in
            [UInt8](unsafeUninitializedCapacity: input.count) { output, written in
                guard let source = input.baseAddress, let target = output.baseAddress else { return }
                let count = input.count
                var index = 0
                while index < count {
                    let byte = source[index]
                    index += 1
                    if byte == 0x81, index < count, source[index] >= 0x80 {
                        target[written] = source[index]
                        index += 1
                    } else if byte != 0, byte <= 0x80 {
                        target[written] = byte & 0x7f
                    } else {
                        isValid = false
                        return
                    }
                    written += 1
                }
            }
        }
        guard isValid else { throw .invalidValue }
        return bytes
    }
}
