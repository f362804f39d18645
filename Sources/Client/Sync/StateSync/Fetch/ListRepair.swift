import Chain
import EthCrypto
import Execution
import KeyValue
import Primitives
import Storage

/// Brings what was fetched from the states of several blocks to the pivot's by access lists (EIP-7928, EIP-8189).
///
/// An access list has the values after its block, not differences. So whichever of these states a record is of, it has the pivot's
/// value after all lists since the first of them; a record that no list names hasn't changed since.
///
/// A block that has left the chain may have changed records that no later list names. Its own list names them, and they are fetched
/// again first.
struct ListRepair {
    /// The number of blocks whose lists are followed at once, and of those that may have left the chain. Their changes are in memory.
    private static let maxLists = 128

    let progress: StateProgress
    let pivots: [StatePivot]
    let chain: ChainStore

    /// Moves the state towards the pivot's, by a limited number of blocks.
    func run() throws(StateError) -> StateTask.Result.Outcome {
        do throws(ListError) {
            guard let pivot = pivots.last, let first = progress.since else { throw .useless("nothing was fetched") }
            let hash = try reading { () throws(StorageError) in try chain.canonicalHash(pivot.block.number) }
            guard hash == pivot.block.hash else { throw .missing([]) }
            let (since, left) = try origins(first)
            guard left.isEmpty else { return .outdated(try named(by: left), since: since) }
            return try follow(since, to: pivot)
        } catch {
            switch error {
            case .missing(let blocks): return .listsMissing(blocks)
            case .useless(let why): return .listsUseless(why)
            case .failed(let error): throw error
            }
        }
    }

    private func follow(_ since: BlockID, to pivot: StatePivot) throws(ListError) -> StateTask.Result.Outcome {
        let blocks = try blocks(after: since, to: pivot.block)
        let last = blocks.last ?? since
        guard !blocks.isEmpty || last == pivot.block else { throw .missing([]) }
        let diff = try diff(by: try changes(of: blocks))
        guard last != pivot.block || diff.root == pivot.root else {
            throw .useless("applying the access lists doesn't produce the state root of block \(last.number)")
        }
        var progress = progress
        progress.since = last
        do throws(StateError) {
            return try StateTask.replaceState(by: diff, progress, [pivot], chain)
        } catch {
            throw .failed(error)
        }
    }

    /// The blocks of the chain after `since`, up to the pivot. There may be more, or the chain may be changing.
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
            throw .useless("the access lists can't be applied: \(error)")
        }
    }

    /// Where the accounts and slots come from: the last block of the chain on which all the blocks build whose states were fetched,
    /// and the blocks after it that have left the chain.
    ///
    /// - Parameter first: the first block whose state was fetched.
    private func origins(_ first: BlockID) throws(ListError) -> (since: BlockID, left: [BlockID]) {
        var blocks = [first]
        for case .changes(let block) in try reading({ () throws(StorageError) in try chain.missingParts() }) {
            blocks.append(block)
        }
        var (since, left) = (BlockID?.none, [BlockID]())
        for var block in blocks {
            while !left.contains(block) {
                let (canonical, header) = try reading { () throws(StorageError) in
                    (try chain.canonicalHash(block.number), try chain.header(number: block.number, hash: block.hash))
                }
                guard canonical != block.hash else { break }
                guard let header, header.number > 0, left.count < Self.maxLists else {
                    throw .useless("the pivot block \(block.number) is too far from the canonical chain")
                }
                left.append(block)
                block = BlockID(number: header.number - 1, hash: header.parentHash)
            }
            if block.number < since?.number ?? .max { since = block }
        }
        return (since ?? first, left)
    }

    /// The accounts and slots that blocks have changed.
    private func named(by blocks: [BlockID]) throws(ListError) -> [Hash32: [MissingSlots]] {
        var named: [Hash32: [MissingSlots]] = [:]
        var count = 0
        for change in try changes(of: blocks).values {
            let account = Keccak256.hash(change.address)
            // The root of the storage is known when the account is here.
            named[account] = change.slots.keys.map { Keccak256.hash($0) }.sorted().compactMap { slot in
                HashRange(slot, slot).map { MissingSlots(of: account, root: .zero, in: .zero, $0) }
            }
            count += 1 + change.slots.count
        }
        guard count <= StateDownloader.maxChanges else {
            throw .useless("a reorg removed blocks with \(count) state changes")
        }
        return named
    }

    /// What blocks change together, by their access lists.
    private func changes(of blocks: [BlockID]) throws(ListError) -> [Address: AccountChange] {
        var missing: [BlockID] = []
        var gasLimits: [UInt64] = []
        for block in blocks {
            let header = try reading { () throws(StorageError) in
                try chain.header(number: block.number, hash: block.hash)
            }
            guard let header, header.blockAccessListHash != nil else {
                throw .useless("block \(block.number) has no access list")
            }
            gasLimits.append(header.gasLimit)
            let isHere = try reading { () throws(StorageError) in
                try chain.hasRecord(in: .accessLists, number: block.number, hash: block.hash)
            }
            if !isHere { missing.append(block) }
        }
        guard missing.isEmpty else { throw .missing(missing) }
        var changes: [Address: AccountChange] = [:]
        for (block, gasLimit) in zip(blocks, gasLimits) {
            let rlp = try reading { () throws(StorageError) in try chain.encodedAccessList(block.hash) }
            guard let rlp, let list = try? AccessList(rlp: rlp, gasLimit: gasLimit) else {
                throw .useless("the access list of block \(block.number) is invalid")
            }
            list.merge(into: &changes)
        }
        return changes
    }
}

/// Why access lists lead no further.
private enum ListError: Error {
    /// Those of these blocks aren't here; without any, the chain has left the pivot.
    case missing([BlockID])
    case useless(String)
    case failed(StateError)
}

private func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ListError) -> Value {
    do throws(StorageError) { return try body() } catch { throw .failed(.storage(error)) }
}
