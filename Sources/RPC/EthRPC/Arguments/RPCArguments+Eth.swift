package import StarlingJSONRPC
package import StarlingPrimitives

extension RPCArguments {
    func logFilter(_ index: Int) throws(RPCError) -> LogFilter {
        try value(index) { (value) throws(ArgumentError) in try LogFilter(value) }
    }

    /// A storage key: up to 64 hexadecimal digits, with or without `0x`.
    package func storageKey(_ index: Int) throws(RPCError) -> Hash32 { try StorageKey(text(index)).slot }

    /// A list of at most 1,024 storage keys, as in go-ethereum. Go clients send null for an empty list.
    func storageKeys(_ index: Int) throws(RPCError) -> [StorageKey] {
        guard self[index] != nil else { return [] }
        let texts = try value(index) { (value) throws(ArgumentError) in
            guard let elements = value.array else { throw .wrongKind("an array of strings") }
            var texts: [String] = []
            for element in elements { texts.append(try element.text()) }
            return texts
        }
        guard texts.count <= 1024 else {
            throw .invalidParameters("too many storage keys requested (max 1024, got \(texts.count))")
        }
        var keys: [StorageKey] = []
        for text in texts { keys.append(try StorageKey(text)) }
        return keys
    }

    /// The transaction object of eth_call.
    package func call(_ index: Int) throws(RPCError) -> CallRequest {
        try value(index) { (value) throws(ArgumentError) in try CallRequest(value) }
    }
}
