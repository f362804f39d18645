import StarlingBlocks
import StarlingConsensusAPI
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// One call of `ChainImporter.advanceState`.
struct StateRun {
    /// The limits of one call, so that imports aren't starved: the number of blocks, and the sum of their transactions
    /// and changed state entries.
    private static let maxBlocks = 64
    private static let maxWork = 16_384
    /// The maximum number of blocks that one batch undoes.
    private static let maxUndone: UInt64 = 1_024

    let importer: ChainImporter
    let now: Instant
    private var advance = StateAdvance()
    /// The block that the state goes to next.
    private var next = BlockID(number: 0, hash: .zero)
    private var work = 0

    init(importer: ChainImporter, now: Instant) { (self.importer, self.now) = (importer, now) }

    private var chain: ChainStore { importer.chain }

    consuming func run() -> StateAdvance {
        do throws(StateAdvance.End) { try proceed() } catch { advance.end = error }
        return advance
    }

    private mutating func proceed() throws(StateAdvance.End) {
        let (head, state) = try reading { () throws(StorageError) in (try chain.head(), try chain.stateHead()) }
        guard let head, let state else { throw .lost(.absent) }
        advance.block = try reading { () throws(StorageError) in try importer.executedBlock() }
        guard advance.block?.hash != head.hash else { throw .atHead }
        var block = try returnToChain(state, head)
        advance.block = block
        for _ in 0..<Self.maxBlocks where work < Self.maxWork {
            guard block.hash != head.hash else { throw .atHead }
            let hash = try reading { () throws(StorageError) in try chain.canonicalHash(block.number + 1) }
            guard let hash else { throw .waiting }
            next = BlockID(number: block.number + 1, hash: hash)
            try step(from: block)
            block = next
            advance.block = next
        }
        if block.hash == head.hash { throw .atHead }
    }

    /// Moves the state back to its last canonical ancestor, and returns that block.
    private mutating func returnToChain(
        _ state: StateHead, _ head: ChainHead
    ) throws(StateAdvance.End) -> BlockID {
        var block = state.block
        var stops: [BlockID] = []
        while try reading({ () throws(StorageError) in try chain.canonicalHash(block.number) }) != block.hash {
            let header = try reading { () throws(StorageError) in
                block.number > state.rowsFrom ? try chain.header(number: block.number, hash: block.hash) : nil
            }
            guard let header else { return try recover(state, head) }
            block = BlockID(number: block.number - 1, hash: header.parentHash)
            if (state.block.number - block.number).isMultiple(of: Self.maxUndone) { stops.append(block) }
        }
        if block != stops.last ?? state.block { stops.append(block) }
        for stop in stops { try move(to: stop) }
        return block
    }

    /// Replaces the state with the genesis state if its history has no canonical block, and returns the genesis block.
    private mutating func recover(_ state: StateHead, _ head: ChainHead) throws(StateAdvance.End) -> BlockID {
        guard importer.executor != nil, try reading({ () throws(StorageError) in try chain.contains(state.block.hash) })
        else {
            // A state that peers have sent may be ahead of the chain.
            throw state.block.number > head.number ? .waiting : .lost(.otherBranch)
        }
        let genesis = try reading { () throws(StorageError) in try Reexecution(importer)?.resetStateToGenesis() }
        guard let genesis else { throw .lost(.otherBranch) }
        advance.hasRestarted = true
        return genesis
    }

    private mutating func move(to block: BlockID) throws(StateAdvance.End) {
        var batch = WriteBatch()
        do throws(StateError) {
            try chain.moveState(to: block, in: &batch)
        } catch .notKept {
            throw .lost(.otherBranch)
        } catch {
            throw failed(.execution(ExecutionError(error)))
        }
        try reading { () throws(StorageError) in try chain.store.write(batch, durable: false) }
    }

    /// Moves the state from a block to the next one.
    private mutating func step(from parent: BlockID) throws(StateAdvance.End) {
        let (isKept, header) = try reading { () throws(StorageError) in
            (
                try StateReader(after: next.hash, in: chain.store) != nil,
                try chain.header(number: next.number, hash: next.hash)
            )
        }
        // The chain has returned to a branch that it had left.
        if isKept { return try move(to: next) }
        guard let header else { throw .waiting }
        var batch = WriteBatch()
        let diff =
            if let executor = importer.executor {
                try execute(header, on: parent, by: executor, &batch)
            } else {
                try applyAccessList(of: header, after: parent)
            }
        do throws(StateError) {
            try chain.put(diff, after: next, parent: parent.hash, isHead: true, into: &batch)
        } catch {
            throw failed(.execution(ExecutionError(error)))
        }
        try reading { () throws(StorageError) in try chain.store.write(batch, durable: false) }
        work += diff.count
    }

    /// Returns the state in the tables. It reads from the live store, which has no other writer meanwhile.
    private func state(after block: BlockID) throws(ImportError.Reason) -> WorldState {
        let reader: StateReader?
        do throws(StorageError) { reader = try StateReader(after: block.hash, in: chain.store) } catch {
            throw .storage(error)
        }
        guard let reader else { throw .execution(.stateNotKept(block.hash)) }
        return WorldState(reader)
    }

    // MARK: With an executor

    private mutating func execute(
        _ header: Header, on parent: BlockID, by executor: any BlockExecutor, _ batch: inout WriteBatch
    ) throws(StateAdvance.End) -> StateDiff {
        let body = try reading { () throws(StorageError) in try chain.body(number: next.number, hash: next.hash) }
        guard let body else { throw try lacking() }
        work += body.transactions.count
        let block = Block(header: header, body: body)
        let execution: BlockExecution
        var timed = TimedExecution(of: block, by: importer)
        do throws(ImportError.Reason) {
            execution = try timed.run(backing: backing) { (deadline) throws(ImportError.Reason) in
                var state = try state(after: parent)
                state.deadline = deadline
                return try importer.execute(block, by: executor, on: &state)
            }
        } catch {
            let error = ImportError(number: next.number, hash: next.hash, reason: error)
            let end = error.cause == .sender || timed.timeout != nil ? refuse(error, on: parent) : .failed(error)
            advance.outcome.timeout = timed.timeout
            throw end
        }
        batch.put(receipts: execution.outcome.receipts, number: next.number, hash: next.hash)
        batch.put(senders: execution.senders, of: next)
        if let list = execution.outcome.accessList { batch.put(accessList: list, number: next.number, hash: next.hash) }
        return execution.state
    }

    /// The backing of the next block, by the canonical blocks after it.
    private func backing() throws(ImportError.Reason) -> Backing {
        var headers: [Header] = []
        do throws(StorageError) {
            while headers.count < Backing.maxHeaders,
                let header = try chain.header(number: next.number + UInt64(headers.count))
            {
                headers.append(header)
            }
        } catch {
            throw .storage(error)
        }
        return try Backing(headers, isBest: true, importer)
    }

    /// Removes an invalid or slow block and its descendants from the chain, which they had joined unexecuted. The state is
    /// then at the head, so a new import of the block executes it first.
    private mutating func refuse(_ error: ImportError, on parent: BlockID) -> StateAdvance.End {
        let outcome = importer.setHead(parent.hash, pendingDiff: nil, checksRewind: false, now: now)
        // The block may be finalized already. Then the state stays behind, and the node produces no blocks.
        guard outcome.newHead != nil else { return .failed(error) }
        advance.outcome = outcome
        advance.outcome.failure = ImportFailure(index: 0, error: error)
        do throws(StorageError) {
            var batch = WriteBatch()
            try chain.forget(next, in: &batch)
            try chain.store.write(batch, durable: false)
        } catch {
            return failed(.storage(error))
        }
        return .atHead
    }

    // MARK: Without an executor

    private func applyAccessList(of header: Header, after parent: BlockID) throws(StateAdvance.End) -> StateDiff {
        guard header.blockAccessListHash != nil else { throw .lost(.beforeAccessLists) }
        let (rlp, body) = try reading { () throws(StorageError) in
            (try chain.encodedAccessList(next.hash), try chain.encodedBody(next.hash))
        }
        guard let rlp else { throw try lacking() }
        let list: AccessList
        do throws(AccessListError) {
            list = try AccessList(
                rlp: rlp, gasLimit: header.gasLimit, transactionCount: body.flatMap(Self.transactionCount))
        } catch {
            throw .lost(.invalidList(error))
        }
        var state: WorldState
        do throws(ImportError.Reason) { state = try self.state(after: parent) } catch { throw failed(error) }
        let diff: StateDiff
        do throws(ExecutionError) {
            try state.apply(list.changes)
            diff = try state.commit()
        } catch {
            throw failed(.execution(error))
        }
        guard diff.root == header.stateRoot else { throw .lost(.otherRoot) }
        return diff
    }

    private static func transactionCount(_ body: [UInt8]) -> Int? {
        var reader = RLPReader(body)
        guard var parts = try? reader.readList(), let transactions = try? parts.readList() else { return nil }
        return try? transactions.countItems()
    }

    // MARK: Errors

    /// The outcome if the next block's body or access list is missing: `lost` if it was pruned, otherwise `waiting`.
    private func lacking() throws(StateAdvance.End) -> StateAdvance.End {
        let start = try reading { () throws(StorageError) in try chain.historyStart() }
        return next.number < start ? .lost(.dropped) : .waiting
    }

    private func failed(_ reason: ImportError.Reason) -> StateAdvance.End {
        .failed(ImportError(number: next.number, hash: next.hash, reason: reason))
    }

    private func reading<Value>(_ body: () throws(StorageError) -> Value) throws(StateAdvance.End) -> Value {
        do throws(StorageError) { return try body() } catch { throw failed(.storage(error)) }
    }
}
