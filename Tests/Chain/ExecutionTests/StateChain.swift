import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// States one after the other, each as that of a block that has nothing else.
struct StateChain {
    let store = MemoryStore()
    private(set) var head = BlockID(number: 0, hash: Keccak256.hash([0]))
    var chain: ChainStore { ChainStore(store) }

    /// The first state has no accounts.
    init() {
        var batch = WriteBatch()
        batch.finishState(after: head, root: .emptyTrieRoot)
        store.write(batch, durable: false)
    }

    /// The state after the last block.
    func state() throws(ExecutionError) -> WorldState { try WorldState(after: head.hash, in: chain) }

    /// Adds what was changed in a state as that of the next block.
    ///
    /// - Returns: its root.
    @discardableResult
    mutating func commit(_ state: inout WorldState) throws -> Hash32 {
        let diff = try state.commit()
        let next = BlockID(number: head.number + 1, hash: Keccak256.hash(head.hash.bytes + diff.root.bytes))
        var batch = WriteBatch()
        try chain.put(diff, after: next, parent: head.hash, isHead: true, into: &batch)
        batch.put(.numbers, next.hash.bytes, (0..<8).map { UInt8(truncatingIfNeeded: next.number >> (56 - 8 * $0)) })
        store.write(batch, durable: false)
        head = next
        return diff.root
    }
}
