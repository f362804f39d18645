import StarlingBlocks
package import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

// The keys of transactions in a connection's `DuplicateFilter` are the first eight bytes of their hashes.
extension EthMessage {
    /// The keys of the transactions that the message sends or announces.
    package var gossipKeys: [UInt64] {
        if case .newPooledTransactionHashes(let announcements) = self { return announcements.hashes.map(\.prefix64) }
        guard case .transactions(let list) = self else { return [] }
        return list.items().map(Self.key)
    }

    /// Whether a payload is a valid message that only sends or announces transactions in the filter.
    package static func isDuplicate(id: UInt8, payload: [UInt8], version: EthVersion, in filter: DuplicateFilter)
        -> Bool
    {
        if id == EthMessageID.newPooledTransactionHashes.rawValue {
            return (try? announcesOnly(filter, payload, version)) ?? false
        }
        guard id == EthMessageID.transactions.rawValue else { return false }
        return (try? sendsOnly(filter, payload)) ?? false
    }

    // These two run for every gossip message, so they read it in place, and stop at the first new transaction.

    private static func announcesOnly(
        _ filter: DuplicateFilter, _ payload: [UInt8], _ version: EthVersion
    ) throws(RLPError) -> Bool {
        var reader = RLPReader(payload)
        var list = try reader.readList()
        let count = try list.readBytes(limit: EthLimits.maxAnnouncedHashes).count
        var sizes = try list.readList()
        var hashes = try list.readList()
        for _ in 0..<count {
            guard filter.contains(try hashes.read(Hash32.self).prefix64) else { return false }
            _ = try sizes.read(UInt32.self)
        }
        if version.hasCells { _ = try CellMask(from: &list) }
        return count > 0 && sizes.isAtEnd && hashes.isAtEnd && list.isAtEnd && reader.isAtEnd
    }

    private static func sendsOnly(_ filter: DuplicateFilter, _ payload: [UInt8]) throws(RLPError) -> Bool {
        var reader = RLPReader(payload)
        var list = try reader.readList()
        for _ in 0..<EthLimits.maxTransactions {
            guard filter.contains(key(of: try list.readRaw())) else { return false }
            if list.isAtEnd { return reader.isAtEnd }
        }
        return false
    }

    /// A legacy transaction is hashed whole, and a typed one without the header of the RLP string that wraps it.
    private static func key(of item: ArraySlice<UInt8>) -> UInt64 {
        var reader: RLPReader = RLPReader(item)
        return Keccak256.hash((try? reader.readBytes()) ?? item).prefix64
    }
}
