import Chain
package import DevP2P
import EthCrypto
import Primitives
import RLP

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
        guard id == EthMessageID.transactions.rawValue || id == EthMessageID.newPooledTransactionHashes.rawValue,
            let message = try? EthMessage(id: id, payload: payload[...], version: version)
        else { return false }
        // Hashing stops at the first new transaction.
        if case .transactions(let list) = message {
            return !list.isEmpty && list.items().allSatisfy { filter.contains(key(of: $0)) }
        }
        let keys: [UInt64] = message.gossipKeys
        return !keys.isEmpty && keys.allSatisfy(filter.contains)
    }

    /// A legacy transaction is hashed whole, and a typed one without the header of the RLP string that wraps it.
    private static func key(of item: ArraySlice<UInt8>) -> UInt64 {
        var reader: RLPReader = RLPReader(item)
        return Keccak256.hash((try? reader.readBytes()) ?? item).prefix64
    }
}
