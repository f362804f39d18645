import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Heals a state that was downloaded from several pivots by applying block access lists (EIP-7928, EIP-8189).
///
/// An access list has the values after its block, not differences. So after all lists since the first pivot are
/// applied, an entry has the current pivot's value, whichever pivot it came from. An entry that is in no list hasn't
/// changed.
///
/// A block that a reorg has abandoned may have changed entries that are in no later list. Its own list identifies them,
/// and they are refetched first.
struct AccessListHealer {
    /// The maximum number of lists that are requested or applied in one step, and of abandoned blocks.
    private static let maxLists = 128

    let progress: StateProgress
    let pivots: [StatePivot]
    let chain: ChainStore
    /// A step ends with the list that reaches one of these limits. Bytes bound the bytecode in memory. Accounts and slots bound
    /// the trie nodes: a change may take ten bytes in a list, and several kilobytes in a large state's tries.
    var limits: (bytes: Int, changes: Int) = (8 << 20, 32_768)

    /// Moves the state towards the pivot's, by a limited number of blocks.
    func run() throws(StateError) -> StateTask.Result.Outcome {
        do throws(ListError) {
            guard let pivot = pivots.last, let first = progress.since else { throw .unusable("nothing was fetched") }
            let hash = try reading { () throws(StorageError) in try chain.canonicalHash(pivot.block.number) }
            guard hash == pivot.block.hash else { throw .missing([]) }
            let (since, abandoned) = try findAbandonedBlocks(first)
            guard abandoned.isEmpty else { return .outdated(try changedKeys(by: abandoned), since: since) }
            return try applyLists(since, to: pivot)
        } catch {
            switch error {
            case .missing(let blocks): return .listsMissing(blocks)
            case .unusable(let why): return .listsUnusable(why)
            case .failed(let error): throw error
            }
        }
    }

    private func applyLists(_ since: BlockID, to pivot: StatePivot) throws(ListError) -> StateTask.Result.Outcome {
        let blocks = try blocks(after: since, to: pivot.block)
        guard !blocks.isEmpty || since == pivot.block else { throw .missing([]) }
        let missing: [BlockID] = try withoutLists(blocks)
        // The stored lists are applied first. Otherwise each short step would wait for the few lists that it brings into reach.
        guard missing.isEmpty || missing.first != blocks.first else { throw .missing(missing) }
        var changes: [Address: AccountChange] = [:]
        var (last, bytes, count) = (since, 0, 0)
        for block in blocks {
            guard block != missing.first, bytes < limits.bytes, count < limits.changes else { break }
            let (list, size): (AccessList, Int) = try list(of: block)
            list.merge(into: &changes)
            last = block
            bytes += size
            count += list.changes.reduce(0) { $0 + 1 + $1.slots.count }
        }
        let diff = try diff(by: changes)
        guard last != pivot.block || diff.root == pivot.root else {
            throw .unusable("applying the access lists doesn't produce the state root of block \(last.number)")
        }
        var progress = progress
        progress.since = last
        do throws(StateError) {
            return try StateTask.replaceState(by: diff, progress, [pivot], chain)
        } catch {
            throw .failed(error)
        }
    }

    /// Returns the canonical blocks after `since`, up to the pivot. It stops early at `maxLists`, or if the chain is
    /// being reorganized.
    private func blocks(after since: BlockID, to pivot: BlockID) throws(ListError) -> [BlockID] {
        try reading { () throws(StorageError) in
            var (blocks, last) = ([BlockID](), since)
            while last.number < pivot.number, blocks.count < Self.maxLists,
                let hash = try chain.canonicalHash(last.number + 1),
                try chain.header(number: last.number + 1, hash: hash)?.parentHash == last.hash
            {
                last = BlockID(number: last.number + 1, hash: hash)
                blocks.append(last)
            }
            return blocks
        }
    }

    private func diff(by changes: [Address: AccountChange]) throws(ListError) -> StateDiff {
        guard let head = try reading({ () throws(StorageError) in try chain.stateHead() }) else {
            throw .failed(.notKept(.zero))
        }
        do throws(ExecutionError) {
            var state = try WorldState(after: head.block.hash, in: chain)
            try state.apply(changes.sorted { $0.key < $1.key }.map(\.value))
            return try state.commit()
        } catch .storage(let error) {
            throw .failed(.storage(error))
        } catch {
            throw .unusable("the access lists can't be applied: \(error)")
        }
    }

    /// Returns the last canonical ancestor of all pivots whose state was downloaded, and their ancestors above it that
    /// a reorg has abandoned, including such pivots.
    ///
    /// - Parameter first: the block from which healing starts (`StateProgress.since`).
    private func findAbandonedBlocks(_ first: BlockID) throws(ListError) -> (since: BlockID, abandoned: [BlockID]) {
        var blocks = [first]
        for case .changes(let block) in try reading({ () throws(StorageError) in try chain.missingParts() }) {
            blocks.append(block)
        }
        var (since, abandoned) = (BlockID?.none, [BlockID]())
        for var block in blocks {
            while !abandoned.contains(block) {
                let (canonical, header) = try reading { () throws(StorageError) in
                    (try chain.canonicalHash(block.number), try chain.header(number: block.number, hash: block.hash))
                }
                guard canonical != block.hash else { break }
                guard let header, header.number > 0, abandoned.count < Self.maxLists else {
                    throw .unusable("the pivot block \(block.number) is too far from the canonical chain")
                }
                abandoned.append(block)
                block = BlockID(number: header.number - 1, hash: header.parentHash)
            }
            if block.number < since?.number ?? .max { since = block }
        }
        return (since ?? first, abandoned)
    }

    /// The accounts and slots that blocks have changed.
    private func changedKeys(by blocks: [BlockID]) throws(ListError) -> [Hash32: [MissingSlots]] {
        let missing: [BlockID] = try withoutLists(blocks)
        guard missing.isEmpty else { throw .missing(missing) }
        var changed: [Address: Set<Hash32>] = [:]
        for block in blocks {
            for change in try list(of: block).list.changes {
                changed[change.address, default: []].formUnion(change.slots.keys)
            }
            guard changed.values.reduce(changed.count, { $0 + $1.count }) <= StateChanges.maxRefetched else {
                throw .unusable("a reorg removed blocks with more than \(StateChanges.maxRefetched) state changes")
            }
        }
        var keys: [Hash32: [MissingSlots]] = [:]
        for (address, slots) in changed {
            let account = Keccak256.hash(address)
            // The storage root is only known once the account is refetched.
            keys[account] = slots.map { Keccak256.hash($0) }.sorted().compactMap { slot in
                HashRange(slot, slot).map { MissingSlots(of: account, root: .zero, in: .zero, $0) }
            }
        }
        return keys
    }

    /// Returns the blocks whose access lists aren't stored.
    private func withoutLists(_ blocks: [BlockID]) throws(ListError) -> [BlockID] {
        var missing: [BlockID] = []
        for block in blocks {
            _ = try header(of: block)
            let isStored = try reading { () throws(StorageError) in
                try chain.hasRecord(in: .accessLists, number: block.number, hash: block.hash)
            }
            if !isStored { missing.append(block) }
        }
        return missing
    }

    /// Returns the header of a block that commits to an access list.
    private func header(of block: BlockID) throws(ListError) -> Header {
        let header = try reading { () throws(StorageError) in try chain.header(number: block.number, hash: block.hash) }
        guard let header, header.blockAccessListHash != nil else {
            throw .unusable("block \(block.number) has no access list")
        }
        return header
    }

    /// Returns a stored access list, and the size of its encoding.
    private func list(of block: BlockID) throws(ListError) -> (list: AccessList, bytes: Int) {
        let gasLimit: UInt64 = try header(of: block).gasLimit
        let rlp = try reading { () throws(StorageError) in try chain.encodedAccessList(block.hash) }
        guard let rlp, let list = try? AccessList(rlp: rlp, gasLimit: gasLimit) else {
            throw .unusable("the access list of block \(block.number) is invalid")
        }
        return (list, rlp.count)
    }
}

/// The reason why healing with access lists can't continue.
private enum ListError: Error {
    /// The lists of these blocks aren't stored. Empty if the pivot is no longer canonical.
    case missing([BlockID])
    case unusable(String)
    case failed(StateError)
}

private func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ListError) -> Value {
    do throws(StorageError) { return try body() } catch { throw .failed(.storage(error)) }
}
