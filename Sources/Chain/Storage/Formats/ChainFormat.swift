package import StarlingKeyValue
import StarlingRLP

/// The format of a database, as recorded in its metadata.
package struct ChainFormat: Hashable, Sendable {
    /// The schema version; 0 in an empty store.
    package let number: UInt64
    /// The oldest release that can read all tables; nil if the database doesn't record it.
    package let program: String?

    /// The format that this release writes.
    package static let current = ChainFormat(number: Schema.version, program: Schema.program)

    /// The columns that `init(of:)` reads.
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

    /// Returns an error message with a remedy if this release can't use the database; nil if it can.
    ///
    /// - Parameter table: a table of the database that this binary doesn't know.
    package func refusal(unknown table: String? = nil) -> String? {
        let what =
            number > Schema.version
            ? "has format \(number), but this version of Starling reads formats up to \(Schema.version)"
            : table.map { "has the table \($0), which this binary doesn't support" }
        guard let what else { return nil }
        // If the release matches, the table may belong to a binary with a custom consensus engine.
        let reader = program == Schema.program ? nil : program
        return "the chain in the datadir \(what); run "
            + (reader.map { "Starling \($0) or later" }
                ?? "the binary that wrote it, or a later version")
    }
}

extension ChainStore {
    /// Marks the database as having the current format. The write is durable, so it also syncs all earlier writes.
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
    /// Writes the chain's identity and the current format.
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
