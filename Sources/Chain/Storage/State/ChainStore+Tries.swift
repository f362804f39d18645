import StarlingBlocks
import StarlingEthCrypto
package import StarlingKeyValue
package import StarlingPrimitives

extension ChainStore {
    /// The size at which a batch of corrected accounts is written.
    private static let maxBatchBytes = 4 << 20

    /// The hash of the account trie's stored root node; nil if there is none, as with fewer than two accounts.
    package func trieRoot() throws(StateError) -> Hash32? {
        try inStorage { () throws(StorageError) in
            try store.get(Schema.nodeKey(.zero, []), in: .trieNodes).map { Keccak256.hash($0) }
        }
    }

    /// Builds and writes the tries of a state that was loaded as flat accounts and slots only. It also corrects each
    /// account's storage root, and removes slots that have no account.
    ///
    /// - Parameter progress: called with the counts and the current account, after each account and inside large storages. It
    ///   returns whether to continue. After it stops the work, the next call with the same `scan` continues.
    /// - Returns: the root of the state; nil if `progress` has stopped it. The caller compares it with a header, and then calls
    ///   `WriteBatch.finishState(after:root:)`.
    package func buildTries(
        _ scan: inout StateScan, _ progress: (_ counts: StateCounts, _ hash: Hash32) -> Bool
    ) throws(StateError) -> Hash32? {
        if scan.isAtStart { try inStorage { () throws(StorageError) in try removeTries() } }
        var batch = WriteBatch()
        // A loader needs ascending keys. Account nodes and storage nodes each ascend, but they are interleaved.
        let loaders = try inStorage { () throws(StorageError) in
            (accounts: try store.loader(for: .trieNodes), slots: try store.loader(for: .trieNodes))
        }
        let receive: StateScan.Receiver = { nodes, corrected throws(StorageError) in
            for node in nodes {
                let loader = node.owner.isZero ? loaders.accounts : loaders.slots
                try loader.add(Schema.nodeKey(node.owner, node.path)[...], node.encoding[...])
            }
            if let (account, hash) = corrected { batch.put(account: account, at: hash) }
            guard batch.byteCount > Self.maxBatchBytes else { return }
            try store.write(batch, durable: false)
            batch = WriteBatch()
        }
        let root: Hash32? = try scan.run(in: store, progress, receive)
        if root == nil {
            let checkpoint: [UInt8] = try scan.checkpoint(receive)
            batch.put(.metadata, Schema.stateScanKey, checkpoint)
        }
        for range in scan.orphans { batch.delete(.slots, from: range.from, to: range.to) }
        scan.orphans = []
        try inStorage { () throws(StorageError) in
            try loaders.accounts.finish()
            try loaders.slots.finish()
            try store.write(batch, durable: false)
        }
        return root
    }

    /// Returns the position at which `buildTries` last stopped on this state, possibly in an earlier process; nil if there is none.
    package func stoppedScan() throws(StorageError) -> StateScan? {
        try store.get(Schema.stateScanKey, in: .metadata).flatMap { try? StateScan(checkpoint: $0) }
    }

    private func removeTries() throws(StorageError) {
        var isEmpty = true
        try store.scan(.trieNodes, limit: 1) { _, _ in
            isEmpty = false
            return false
        }
        guard !isEmpty else { return }
        var batch = WriteBatch()
        batch.delete(.trieNodes, from: [], to: nil)
        batch.delete(.metadata, Schema.stateScanKey)
        // Loaded files are durable, so this deletion must be too.
        try store.write(batch, durable: true)
        try store.compact(.trieNodes)
    }

    /// Recomputes the tries from the flat state, and compares the root and all nodes with the stored ones.
    ///
    /// - Parameter progress: as for `buildTries`.
    /// - Returns: the numbers of accounts, slots and nodes; nil if `progress` stopped it.
    /// - Throws: `notKept` if there is no state; `storage(.damaged)` with the first difference.
    package func verifyState(
        _ progress: (_ counts: StateCounts, _ hash: Hash32) -> Bool = { _, _ in true }
    ) throws(StateError) -> StateCounts? {
        let store = try inStorage { () throws(StorageError) in try self.store.snapshot() }
        guard let head = try inStorage({ () throws(StorageError) in try StateHead(store) }) else {
            throw .notKept(.zero)
        }
        var scan = StateScan()
        let found = try scan.run(in: store, progress) { nodes, corrected throws(StorageError) in
            if let (_, hash) = corrected {
                throw .damaged(reason: "the storage of account \(hash) doesn't match its storage root")
            }
            for node in nodes {
                guard try store.get(Schema.nodeKey(node.owner, node.path), in: .trieNodes) == node.encoding else {
                    let trie = node.owner.isZero ? "the account trie" : "the storage trie of account \(node.owner)"
                    throw .damaged(reason: "a node of \(trie) doesn't match the entries below it")
                }
            }
        }
        guard let root = found else { return nil }
        let counts = scan.counts
        let record = try inStorage { () throws(StorageError) in try StateRecord(of: head.block, in: store) }
        guard record?.root == root else {
            throw .storage(
                .damaged(reason: "the accounts hash to \(root), not to the state root of block \(head.block.number)"))
        }
        for (column, expected) in [(Column.slots, counts.slots), (Column.trieNodes, counts.nodes)] {
            var found = 0
            try inStorage { () throws(StorageError) in
                try store.scan(column) { _, _ in
                    found += 1
                    return true
                }
            }
            guard found == expected else {
                throw .storage(
                    .damaged(reason: "\(column.name) has \(found) records, but the state has \(expected)"))
            }
        }
        return counts
    }
}
