import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP
import StarlingStorage

/// Consecutive nonzero slots of an account, including uncommitted changes.
package struct SlotRange: Sendable {
    /// The slots, ordered by the hashes of their keys.
    package let slots: [(hash: Hash32, value: UInt256)]

    /// Reads up to `count` slots, from the key hash `first` on.
    package init(of address: Address, from first: Hash32, count: Int, in state: WorldState) throws(ExecutionError) {
        var state: WorldState = state
        var values: [Hash32: UInt256] = [:]
        for (key, value) in state.slots[address] ?? [:] { values[Keccak256.hash(key)] = value }
        var stored: [(hash: Hash32, bytes: [UInt8])] = []
        // If the account's storage is empty or was cleared, any slots that the store still has are stale.
        if let root = try state.account(address)?.storageRoot, root != .emptyTrieRoot, !state.emptied.contains(address)
        {
            try state.reading { () throws(StorageError) in
                try state.reader.forEachSlot(of: Keccak256.hash(address), from: first) { hash, bytes in
                    if values[hash] == nil { stored.append((hash, bytes)) }
                    return stored.count < count
                }
            }
        }
        for (hash, bytes) in stored {
            var word = RLPReader(bytes)
            do throws(RLPError) { values[hash] = try word.read(UInt256.self) } catch { throw .malformedState(address) }
        }
        let sorted = values.filter { $0.key >= first && !$0.value.isZero }.sorted { $0.key < $1.key }
        slots = sorted.prefix(count).map { ($0.key, $0.value) }
    }
}
