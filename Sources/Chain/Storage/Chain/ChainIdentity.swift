import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP

/// The chain that a store belongs to.
public struct ChainIdentity: Hashable, Sendable {
    /// The hash of the genesis block.
    public var genesisHash: Hash32
    /// The network id in `eth`'s Status.
    public var networkID: UInt64

    public init(genesisHash: Hash32, networkID: UInt64) {
        self.genesisHash = genesisHash
        self.networkID = networkID
    }
}

extension ChainIdentity: CustomStringConvertible {
    public var description: String { "network \(networkID) with genesis \(genesisHash)" }
}

extension ChainStore {
    /// Checks that the store belongs to this chain. An empty store is assigned to it.
    public func claim(for identity: ChainIdentity) throws(ChainIdentityError) {
        guard let found = try self.identity() else {
            var batch = WriteBatch()
            batch.put(identity)
            do { try store.write(batch, durable: true) } catch { throw .storage(error) }
            return
        }
        guard found == identity else { throw .otherNetwork(expected: identity, found: found) }
        // Update the minimum release, because this one may have added tables. Older releases only quote it in an error
        // message, so a failed write is harmless.
        let program = Array(Schema.program.utf8)
        guard let written = try? store.get(Schema.programKey, in: .metadata) ?? [], written != program else { return }
        var batch = WriteBatch()
        batch.put(.metadata, Schema.programKey, program)
        try? store.write(batch, durable: false)
    }

    /// The chain that the store belongs to; nil if the store is empty.
    public func identity() throws(ChainIdentityError) -> ChainIdentity? {
        let bytes: [UInt8]?
        do { bytes = try store.get(Schema.identityKey, in: .metadata) } catch { throw .storage(error) }
        guard let bytes else { return nil }
        let fields: (version: UInt64, identity: ChainIdentity?)
        do throws(RLPError) {
            fields = try Self.fields(bytes)
        } catch {
            throw .storage(.malformedRecord(.metadata, key: Schema.identityKey, error))
        }
        guard let identity = fields.identity else {
            throw .otherSchema(supported: Schema.version, found: fields.version)
        }
        return identity
    }

    // The schema version is always the first field, because it determines the layout of the others.
    private static func fields(_ bytes: [UInt8]) throws(RLPError) -> (UInt64, ChainIdentity?) {
        var reader = RLPReader(bytes)
        var list = try reader.readList()
        let version = try list.read(UInt64.self)
        guard version == Schema.version else { return (version, nil) }
        let identity = ChainIdentity(genesisHash: try list.read(), networkID: try list.read())
        try list.expectEnd()
        return (version, identity)
    }
}
