package import KeyValue
import Primitives
import RLP

/// The format of a chain's records, as the store itself tells it.
package struct ChainFormat: Hashable, Sendable {
    /// Counts up with each change that older programs can't read; 0 in an empty store.
    package let number: UInt64
    /// The first version of the program that reads all tables; nil if the store doesn't tell it.
    package let program: String?

    /// What this program writes.
    package static let current = ChainFormat(number: Schema.version, program: Schema.program)

    /// The tables to read it from.
    package static let columns = [Column.metadata]

    private init(number: UInt64, program: String?) { (self.number, self.program) = (number, program) }

    /// - Throws: `malformedRecord`, and errors of the store.
    package init(of store: any KeyValueReader) throws(StorageError) {
        program = try store.get(Schema.programKey, in: .metadata).map { String(decoding: $0, as: UTF8.self) }
        guard let identity = try store.get(Schema.identityKey, in: .metadata) else {
            number = 0
            return
        }
        do throws(RLPError) {
            var reader = RLPReader(identity)
            var fields = try reader.readList()
            number = try fields.read()
        } catch {
            throw .malformedRecord(.metadata, key: Schema.identityKey, error)
        }
    }

    /// Why this program can't use the chain, and what to do, in one sentence; nil if it can.
    ///
    /// - Parameter table: one that the store has and this program doesn't know.
    package func refusal(unknown table: String? = nil) -> String? {
        let what =
            number > Schema.version
            ? "has format \(number), but this version of Starling reads formats up to \(Schema.version)"
            : table.map { "has the table \($0), which this binary doesn't support" }
        guard let what else { return nil }
        // A program with a consensus of its own may have tables too.
        let reader = program == Schema.program ? nil : program
        return "the chain in the datadir \(what); run "
            + (reader.map { "Starling \($0) or later" }
                ?? "the binary that wrote it, or a later version")
    }
}

extension ChainStore {
    /// Declares that all records of the store have today's format. What was written before is on the disk then too.
    func confirmFormat() throws(StorageError) {
        guard let bytes = try store.get(Schema.identityKey, in: .metadata) else { return }
        var batch = WriteBatch()
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var fields = try reader.readList()
            _ = try fields.read(UInt64.self)
            batch.put(ChainIdentity(genesisHash: try fields.read(), networkID: try fields.read()))
        } catch {
            throw .malformedRecord(.metadata, key: Schema.identityKey, error)
        }
        try store.write(batch, durable: true)
    }
}

extension WriteBatch {
    /// Writes which chain the store has, and in which format.
    mutating func put(_ identity: ChainIdentity) {
        var writer = RLPWriter()
        writer.list { list in
            list.write(Schema.version)
            list.write(identity.genesisHash)
            list.write(identity.networkID)
        }
        put(.metadata, Schema.identityKey, writer.bytes)
        put(.metadata, Schema.programKey, Array(Schema.program.utf8))
    }
}
