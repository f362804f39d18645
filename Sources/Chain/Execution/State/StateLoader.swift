package import StarlingBlocks
import StarlingEthCrypto
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage
import StarlingTrie

/// Writes a whole state and its tries account by account, and computes the root. Memory use doesn't grow with the
/// state.
///
/// There is no state until the caller writes what `finish` returns, with `WriteBatch.finishState(after:root:)`.
package struct StateLoader: ~Copyable {
    private let chain: ChainStore?
    private var builder = StateTrieBuilder()
    private var batch = WriteBatch()

    /// The size at which a batch is written.
    private static let maxBatchBytes = 4 << 20

    /// Begins a state without accounts.
    ///
    /// - Parameter chain: the store, whose present state is removed; nil to compute the root only.
    package init(into chain: ChainStore?) {
        self.chain = chain
        if chain != nil { batch.deleteState() }
    }

    /// Adds an account. Accounts must be added in ascending order of `hash`.
    ///
    /// - Parameters:
    ///   - account: the account. Its storage root and code hash are recomputed.
    ///   - hash: the Keccak-256 hash of its address.
    ///   - code: its code; empty for none.
    ///   - slots: its nonzero slots by ascending hash, with RLP-encoded values as in the storage trie.
    /// - Throws: `state` if accounts or slots are in the wrong order; `storage`.
    package mutating func add(
        _ account: Account, at hash: Hash32, code: [UInt8], slots: [(hash: Hash32, value: [UInt8])]
    ) throws(ExecutionError) {
        var account = account
        account.codeHash = code.isEmpty ? .emptyCodeHash : Keccak256.hash(code)
        do throws(TrieError) {
            for slot in slots { try builder.add(slot: slot.value, at: slot.hash, of: hash) }
            account = try builder.add(account, at: hash)
        } catch {
            throw .state(error)
        }
        let nodes = builder.takeNodes()
        guard let chain else { return }
        for slot in slots { batch.put(slot: slot.value, at: slot.hash, of: hash) }
        batch.put(account: account, at: hash)
        if !code.isEmpty { batch.put(code: code, hash: account.codeHash) }
        batch.put(nodes)
        guard batch.byteCount > Self.maxBatchBytes else { return }
        do throws(StorageError) { try chain.store.write(batch, durable: false) } catch { throw .storage(error) }
        batch = WriteBatch()
    }

    /// The root of the state, and the records that aren't written yet.
    package consuming func finish() -> (root: Hash32, rest: WriteBatch) {
        let root = builder.finish()
        var batch = batch
        if chain != nil { batch.put(builder.takeNodes()) }
        return (root, batch)
    }
}
