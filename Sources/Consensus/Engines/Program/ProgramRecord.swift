import StarlingBlocks
import StarlingKeyValue
import StarlingRLP

/// The state that a consensus plugin has saved last, encoded as `[JSON, [block, …]]`.
struct ProgramRecord: Sendable {
    private static let name = "record"

    /// JSON; empty for null.
    var text: [UInt8] = []
    var blocks: [Block] = []

    /// Reads the record from disk. Returns an empty one if none was saved.
    static func load(from records: Records) throws -> ProgramRecord {
        guard let bytes = try records.get(name) else { return ProgramRecord() }
        var reader = RLPReader(bytes)
        var list = try reader.readList()
        return try ProgramRecord(text: Array(list.readBytes()), blocks: list.readList(of: Block.self, limit: .max))
    }

    /// When this returns, the record survives a power failure.
    func save(in records: Records) throws(StorageError) {
        var writer = RLPWriter()
        writer.list { list in
            list.write(text)
            list.write(list: blocks)
        }
        try records.put(Self.name, writer.bytes)
    }
}
