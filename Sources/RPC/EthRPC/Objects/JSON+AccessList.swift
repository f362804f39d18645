package import StarlingJSONRPC
import StarlingPrimitives
import StarlingRLP

// Converts a block access list (EIP-7928) to the JSON of execution-apis. It decodes the RLP itself, because
// `StarlingExecution.AccessList` keeps only the final values.
extension JSON {
    /// - Throws: an internal error if the list doesn't decode, since the store has checked it.
    package static func accessList(_ encoded: [UInt8]) throws(RPCError) -> JSON {
        do throws(RLPError) {
            var reader = RLPReader(encoded)
            return .array(try elements(of: reader.readList(), access))
        } catch {
            throw .internalError("the access list can't be read: \(error)")
        }
    }

    private static func access(_ account: inout RLPReader) throws(RLPError) -> JSON {
        var fields = try account.readList()
        let address: Address = try fields.read()
        return [
            "address": .data(address),
            "storageChanges": .array(
                try elements(of: fields.readList()) { (item) throws(RLPError) in
                    var slot = try item.readList()
                    let key: UInt256 = try slot.read()
                    return ["key": .data(key.bigEndian), "changes": try changes(in: &slot, "value", word)]
                }),
            "storageReads": .array(try elements(of: fields.readList(), word)),
            "balanceChanges": try changes(in: &fields, "value") { (item) throws(RLPError) in
                .quantity(try item.read(UInt256.self))
            },
            "nonceChanges": try changes(in: &fields, "value") { (item) throws(RLPError) in
                .quantity(try item.read(UInt64.self))
            },
            "codeChanges": try changes(in: &fields, "code") { (item) throws(RLPError) in .data(try item.readBytes()) },
        ]
    }

    /// Converts `[[index, value], …]`, where `index` is the block access index: transactions count from 1.
    private static func changes(
        in fields: inout RLPReader, _ name: String, _ value: (inout RLPReader) throws(RLPError) -> JSON
    ) throws(RLPError) -> JSON {
        .array(
            try elements(of: fields.readList()) { (item) throws(RLPError) in
                var change = try item.readList()
                return ["index": .quantity(try change.read(UInt64.self)), name: try value(&change)]
            })
    }

    /// Converts a storage key or value, which the RLP encodes as an integer, to 32 bytes.
    private static func word(_ item: inout RLPReader) throws(RLPError) -> JSON {
        .data(try item.read(UInt256.self).bigEndian)
    }

    private static func elements(
        of list: RLPReader, _ read: (inout RLPReader) throws(RLPError) -> JSON
    ) throws(RLPError) -> [JSON] {
        var (list, elements) = (list, [JSON]())
        while !list.isAtEnd { elements.append(try read(&list)) }
        return elements
    }
}
