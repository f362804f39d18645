package import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
package import StarlingStorage

/// The genesis block of a chain, and its state.
package enum GenesisState {
    /// Writes the genesis block with its state and code, and makes it the head. If the store already has a head, this
    /// only checks that the store belongs to the chain.
    ///
    /// A large state is written in several batches. If one fails, the next call starts over.
    ///
    /// - Parameter networkID: the network id in `eth`'s Status; nil for the chain id.
    /// - Returns: the genesis block.
    /// - Throws: `identity(.otherNetwork)` if the store belongs to another chain, and errors of the store.
    /// - Complexity: O(accounts and slots) of time; of memory, 40 bytes for each account.
    @discardableResult
    package static func commit(
        _ genesis: Genesis, into chain: ChainStore, networkID: UInt64? = nil
    ) throws(ExecutionError) -> Block {
        let isEmpty: Bool
        do throws(StorageError) { isEmpty = try chain.head() == nil } catch { throw .storage(error) }
        var (root, batch) = try load(genesis, into: isEmpty ? chain : nil)
        var block = genesis.block(stateRoot: root)
        var identity = ChainIdentity(genesisHash: block.hash, networkID: networkID ?? genesis.config.chainID)
        do {
            // Earlier releases derived another base fee from some genesis files. A chain that began so keeps that
            // block.
            if !isEmpty, let earlier = genesis.ofEarlierReleases?.block(stateRoot: root),
                try chain.identity()?.genesisHash == earlier.hash
            {
                (block, identity.genesisHash) = (earlier, earlier.hash)
            }
            try chain.claim(for: identity)
        } catch { throw .identity(error) }
        guard isEmpty else { return block }
        batch.finishState(after: BlockID(number: block.number, hash: block.hash), root: root)
        batch.put(block: block, receipts: [], totalDifficulty: genesis.difficulty)
        batch.putCanonical(block)
        batch.putHead(block.hash)
        do throws(StorageError) { try chain.store.write(batch, durable: true) } catch { throw .storage(error) }
        return block
    }

    /// The genesis block. Nothing is written.
    ///
    /// - Throws: only if `genesis` is invalid.
    /// - Complexity: O(accounts and slots).
    package static func block(of genesis: Genesis) throws(ExecutionError) -> Block {
        genesis.block(stateRoot: try load(genesis, into: nil).root)
    }

    private static func load(
        _ genesis: Genesis, into chain: ChainStore?
    ) throws(ExecutionError) -> (root: Hash32, rest: WriteBatch) {
        if chain == nil, let root = genesis.knownStateRoot { return (root, WriteBatch()) }
        let hashes = Keccak256.hashes(of: genesis.alloc.map(\.address))
        var loader = StateLoader(into: chain)
        // Empty accounts in the genesis exist until a transaction touches them (EIP-161).
        for index in hashes.indices.sorted(by: { hashes[$0] < hashes[$1] }) {
            let account = genesis.alloc[index].account
            try loader.add(
                Account(nonce: account.nonce, balance: account.balance), at: hashes[index], code: account.code,
                slots: slots(of: account))
        }
        return loader.finish()
    }

    /// Returns the nonzero slots by ascending hash, with RLP-encoded values as in the storage trie.
    private static func slots(of account: GenesisAccount) -> [(hash: Hash32, value: [UInt8])] {
        account.storage.filter { !$0.value.isZero }.map { slot, value in
            var writer = RLPWriter()
            writer.write(UInt256(bigEndian: value))
            return (Keccak256.hash(slot), writer.bytes)
        }.sorted { $0.hash < $1.hash }
    }
}
