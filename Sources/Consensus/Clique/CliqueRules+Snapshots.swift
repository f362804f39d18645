import StarlingBlocks
public import StarlingConsensusAPI
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
public import StarlingStorage

// Snapshots in the store.
extension CliqueRules {
    /// The snapshot after a block, computed from the nearest ancestor whose snapshot is stored.
    ///
    /// - Complexity: one read for a recent block; otherwise a read and a signature recovery for each block back to the
    ///   last multiple of `snapshotInterval`.
    public func snapshot(at head: ChainHead, chain: ChainStore) throws(ConsensusError) -> CliqueSnapshot {
        try snapshot(at: head, for: nil, chain: chain)
    }

    /// - Parameter signer: an address to check before any signature is recovered, or nil. The method throws unless the
    ///   stored snapshot lists that address, or a vote or a transition may have authorized it since.
    func snapshot(
        at head: ChainHead, for signer: Address?, chain: ChainStore
    ) throws(ConsensusError) -> CliqueSnapshot {
        var header = head.header
        var hash = head.hash
        var later: [(header: Header, hash: Hash32)] = []
        var base = try stored(header, hash, chain)
        while base == nil {
            later.append((header, hash))
            hash = header.parentHash
            guard let parent = try Self.reading({ () throws(StorageError) in try chain.header(hash) }) else {
                throw .unknownAncestor(hash)
            }
            header = parent
            base = try stored(header, hash, chain)
        }
        guard var snapshot = base else { throw .unknownAncestor(hash) }
        applyTransition(to: &snapshot)
        if let signer, !snapshot.mayAdmit(signer), !isScheduled(signer, after: snapshot.number),
            !later.contains(where: { $0.header.votes(for: signer) })
        {
            throw .brokenRule(.unauthorizedSigner)
        }
        for (header, hash) in later.reversed() {
            let signer = try CliqueHeader.signer(of: header)
            try snapshot.apply(header, hash: hash, signer: signer, epoch: config.epoch)
            applyTransition(to: &snapshot)
        }
        return snapshot
    }

    /// The records to store with a block: its snapshot, and the deletion of the snapshot that leaves the window.
    ///
    /// Only snapshots of canonical blocks are deleted. Those of other branches stay, about 100 bytes each, like the
    /// headers and bodies of these branches.
    func records(
        of snapshot: CliqueSnapshot, parent: ChainHead, chain: ChainStore
    ) throws(ConsensusError) -> WriteBatch {
        var batch = WriteBatch()
        batch.put(.consensus, snapshot.hash.bytes, snapshot.rlp)
        guard snapshot.number > Self.snapshotWindow else { return batch }
        let old = snapshot.number - Self.snapshotWindow
        guard !old.isMultiple(of: Self.snapshotInterval) else { return batch }
        if let hash = try Self.reading({ () throws(StorageError) in try chain.canonicalHash(old) }) {
            batch.delete(.consensus, hash.bytes)
        }
        return batch
    }

    /// The stored snapshot of a block; nil if there is none. The snapshot of the genesis block is computed from its
    /// header.
    private func stored(
        _ header: Header, _ hash: Hash32, _ chain: ChainStore
    ) throws(ConsensusError) -> CliqueSnapshot? {
        if header.number == 0 {
            guard let signers = CliqueHeader.signers(header.extraData) else { throw .brokenRule(.extraData) }
            return CliqueSnapshot(number: 0, hash: hash, signers: signers)
        }
        let bytes = try Self.reading { () throws(StorageError) in try chain.store.get(hash.bytes, in: .consensus) }
        guard let bytes else { return nil }
        do throws(RLPError) {
            return try CliqueSnapshot(rlp: bytes)
        } catch {
            throw .storage(.malformedRecord(.consensus, key: hash.bytes, error))
        }
    }

    private static func reading<Value>(
        _ read: () throws(StorageError) -> Value
    ) throws(ConsensusError) -> Value {
        do {
            return try read()
        } catch {
            throw .storage(error)
        }
    }
}

extension Header {
    /// Whether the header has a vote to make `address` a signer.
    fileprivate func votes(for address: Address) -> Bool {
        beneficiary == address && nonce == CliqueHeader.nonceAuthorize
    }
}
