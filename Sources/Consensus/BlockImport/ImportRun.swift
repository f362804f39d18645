import StarlingBlocks
import StarlingConsensusAPI
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The state of one call of `importBlocks` or `setHead`.
struct ImportRun {
    let importer: ChainImporter
    let now: Instant
    let known: ImportKnowledge
    /// Whether a block that the rules prefer becomes the head.
    let movesHead: Bool
    var outcome = ImportOutcome()
    /// The canonical head after the last batch; nil until it has been read.
    private var head: ChainHead?
    /// The last imported block. The next block usually builds on it.
    private var last: ChainHead?
    /// The state after the last block that was executed on a side branch.
    private var kept: KeptState?
    /// The background write of replaced trie nodes, which must finish before the next batch.
    private var nodeHistory: NodeHistoryWrite?

    init(importer: ChainImporter, known: ImportKnowledge, movesHead: Bool = true, now: Instant) {
        self.importer = importer
        self.movesHead = movesHead
        self.known = known
        self.now = now
        kept = known.state
    }

    private var chain: ChainStore { importer.chain }

    /// - Parameter descendants: the unverified blocks that follow, which may lift the time limit.
    mutating func add(_ block: Block, descendants: ArraySlice<Block> = [], durable: Bool) throws(ImportError.Reason) {
        let current = try currentHead(for: block.header)
        if let (stored, head) = try storedBlock(block.hash) {
            outcome.knownCount += 1
            // Only the stored body was checked, so that one is used.
            try commit(
                head, stored.body, over: prefers(head, to: current) ? current : nil, WriteBatch(), nil, durable: durable
            )
            return
        }
        let (parent, verified, total) = try verify(block.header, hash: block.hash)
        if !known.hasCheckedBodies, let broken = BodyRules.brokenRule(of: block.body, header: block.header) {
            throw .block(broken)
        }
        try WholeBlockRules(importer).check(block, on: parent, now: now)
        var batch = verified.records
        let execution = try execute(block, on: parent, author: verified.author, descendants)
        batch.put(block: block, receipts: execution?.outcome.receipts, totalDifficulty: total)
        if let execution { batch.put(senders: execution.senders, of: block.id) }
        if let list = execution?.outcome.accessList {
            batch.put(accessList: list, number: block.number, hash: block.hash)
        }
        let candidate = ChainHead(hash: block.hash, header: block.header, totalDifficulty: total)
        let isBetter = prefers(candidate, to: current)
        try commit(candidate, block.body, over: isBetter ? current : nil, batch, execution?.state, durable: durable)
        if outcome.imported.count == 1, outcome.newHead != nil, parent.hash == current.hash {
            outcome.changedAccounts = execution?.accounts
        }
    }

    /// Adds a block without its body.
    mutating func add(_ header: Header) throws(ImportError.Reason) {
        let (current, hash): (ChainHead, Hash32) = (try currentHead(for: header), header.hash)
        let (_, verified, total) = try verify(header, hash: hash)
        var batch: WriteBatch = verified.records
        batch.put(header: header, hash: hash, totalDifficulty: total)
        if try reading({ () throws(StorageError) in try chain.contains(hash) }) { outcome.knownCount += 1 }
        let candidate: ChainHead = ChainHead(hash: hash, header: header, totalDifficulty: total)
        try commit(candidate, nil, over: prefers(candidate, to: current) ? current : nil, batch, nil, durable: false)
    }

    private func prefers(_ candidate: ChainHead, to current: ChainHead) -> Bool {
        movesHead && importer.rules.isBetter(candidate, than: current, chain: chain, choice: importer.forkChoice)
    }

    /// Makes the best of the stored blocks with votes the head, if it is better than the head.
    mutating func chooseHead() throws(ImportError.Reason) {
        for hash in importer.forkChoice.votes.keys.sorted() {
            guard let (block, head) = try storedBlock(hash) else { continue }
            let current = try currentHead(for: block.header)
            guard current.hash != hash, prefers(head, to: current) else { continue }
            try commit(head, block.body, over: current, WriteBatch(), nil, durable: false)
        }
    }

    /// Makes a stored block the head.
    ///
    /// - Parameter checksRewind: false to remove an invalid block, which must leave the chain even if its parent is pruned.
    mutating func setHead(_ hash: Hash32, checksRewind: Bool) throws(ImportError.Reason) {
        guard let head = try reading({ () throws(StorageError) in try chain.head(hash) }) else {
            throw .unknownParent(hash)
        }
        let current = try currentHead(for: head.header)
        guard current.hash != hash else { return }
        if checksRewind, head.number < current.number { try checkRewind(to: head) }
        let pending: PendingDiff? = try pendingDiff(of: head)
        var body: BlockBody? = pending?.body
        if body == nil { body = try reading { () throws(StorageError) in try chain.body(hash) } }
        nodeHistory = pending?.nodeHistory
        try commit(head, body, over: current, WriteBatch(), pending?.diff, durable: false)
        guard outcome.newHead != nil else { throw .finalized }
    }

    /// Refuses a rewind to a pruned block, or one that the state can't follow in one batch, before any dropped block is loaded.
    private func checkRewind(to block: ChainHead) throws(ImportError.Reason) {
        let isTooDeep = try reading { () throws(StorageError) in
            try chain.isCanonical(block.hash)
                ? try chain.rewindObstacle(to: block.number, movesState: importer.executor != nil) != nil : false
        }
        if isTooDeep { throw .execution(.stateNotKept(block.hash)) }
    }

    /// The block's state changes, if they are still in memory and the state tables are at its parent.
    private func pendingDiff(of block: ChainHead) throws(ImportError.Reason) -> PendingDiff? {
        guard let pending: PendingDiff = known.pendingDiff, pending.block.hash == block.hash else { return nil }
        let tables: BlockID? = try reading { () throws(StorageError) in try chain.stateHead()?.block }
        return tables?.hash == block.header.parentHash ? pending : nil
    }

    private func storedBlock(_ hash: Hash32) throws(ImportError.Reason) -> (Block, ChainHead)? {
        try reading { () throws(StorageError) in
            guard let head = try chain.head(hash), let block = try chain.block(hash) else { return nil }
            return (block, head)
        }
    }

    /// The outcome with the net changes of the run.
    consuming func finish() -> ImportOutcome {
        if kept !== known.state { outcome.state = kept }
        guard outcome.droppedBlocks > 0 else { return outcome }
        let listsAllAdded = outcome.addedTransactions.count < ImportOutcome.maxDroppedTransactions
        if outcome.imported.count == 1, outcome.failure == nil, listsAllAdded {
            let added = Set(outcome.addedTransactions.lazy.map(\.hash))
            outcome.droppedTransactions.removeAll { added.contains($0.hash) }
            return outcome
        }
        // A block may have joined the canonical chain and left it again within the run.
        let chain = self.chain
        func isIncluded(_ transaction: Transaction) -> Bool {
            (try? chain.transactionLocation(transaction.hash)) != nil
        }
        outcome.droppedTransactions.removeAll(where: isIncluded)
        outcome.addedTransactions.removeAll { !isIncluded($0) }
        return outcome
    }

    private mutating func currentHead(for header: Header) throws(ImportError.Reason) -> ChainHead {
        if let head { return head }
        let stored = try reading { () throws(StorageError) in try chain.head() }
        guard let stored else { throw .unknownParent(header.parentHash) }
        head = stored
        return stored
    }

    private func parent(of header: Header) throws(ImportError.Reason) -> ChainHead? {
        if let last, last.hash == header.parentHash { return last }
        return try reading { () throws(StorageError) in try chain.head(header.parentHash) }
    }

    private mutating func verify(_ header: Header, hash: Hash32) throws(ImportError.Reason) -> (
        parent: ChainHead, VerifiedHeader, totalDifficulty: UInt256
    ) {
        guard let parent = try parent(of: header) else { throw .unknownParent(header.parentHash) }
        let verified: VerifiedHeader
        do throws(ConsensusError) {
            if let known = known.headers[hash] {
                verified = known
            } else {
                verified = try importer.rules.checkAndVerify(
                    header, parent: parent, chain: chain, config: importer.config, now: now)
            }
        } catch {
            throw .header(error)
        }
        if importer.rules.isFinalAtOnce, parent.hash != head?.hash {
            outcome.conflict = try reading { () throws(StorageError) in try FinalityConflict(header, in: chain) }
            // It isn't stored, so the conflict shows again after a restart, for as long as a peer has that branch.
            if outcome.conflict != nil { throw .finalized }
        }
        guard let total = parent.totalDifficulty.adding(header.difficulty) else {
            throw .header(.brokenRule(.totalDifficulty))
        }
        return (parent, verified, total)
    }

    /// Executes the block unless `known` has the result, and checks the result. Returns nil without an executor, and while the
    /// state hasn't reached the parent.
    private mutating func execute(
        _ block: Block, on parent: ChainHead, author: Address, _ descendants: ArraySlice<Block>
    ) throws(ImportError.Reason) -> BlockExecution? {
        guard let executor = importer.executor else { return nil }
        let context = BlockContext(block, author: author, config: importer.config)
        if let done = known.executions.first(where: { $0.isOf(block.header, context: context) }) {
            try done.check(against: block.header)
            return done
        }
        let isInTables = try reading { () throws(StorageError) in try chain.stateHead()?.block.hash } == parent.hash
        let earlier = !isInTables && kept?.block == parent.hash ? kept : nil
        var prepared = earlier?.take(maxCached: importer.maxCachedState)
        let blockCount = prepared == nil ? 1 : (earlier?.blockCount ?? 0) + 1
        if prepared == nil { prepared = try state(after: parent, isInTables: isInTables) }
        guard prepared != nil else { return nil }
        var timed = TimedExecution(of: block, by: importer)
        defer { outcome.timeout = timed.timeout }
        let importer = importer
        return try timed.run { [now] () throws(ImportError.Reason) in
            let headers = [block.header] + descendants.prefix(Backing.maxHeaders).map(\.header)
            return try Backing(verifying: headers, importer, now: now)
        } attempt: { (deadline) throws(ImportError.Reason) in
            // An abandoned attempt has used up the state.
            if prepared == nil { prepared = try state(after: parent, isInTables: isInTables) }
            guard var state = prepared.take() else { throw .execution(.stateNotKept(parent.hash)) }
            state.deadline = deadline
            let execution = try importer.execute(block, by: executor, on: &state, in: context, known)
            if !isInTables { kept = KeptState(state, after: block.hash, blockCount: blockCount) }
            return execution
        }
    }

    /// Returns the state after a block. The tables are read from the live store, which has no other writer during an import.
    /// Any other state is read from a snapshot, so that it can be kept.
    ///
    /// - Returns: nil if the state may still reach the block (`ChainImporter.advanceState`).
    /// - Throws: `stateNotKept` if the block is too old, and the importer has no `stateRecovery`.
    private func state(after block: ChainHead, isInTables: Bool) throws(ImportError.Reason) -> WorldState? {
        let reader = try reading { () throws(StorageError) in
            try StateReader(after: block.hash, in: isInTables ? chain.store : try chain.store.snapshot())
        }
        if let reader, !reader.isArchived { return WorldState(reader) }
        guard try isWithinReach(block.number) || importer.stateRecovery != nil else {
            throw .execution(.stateNotKept(block.hash))
        }
        return nil
    }

    /// Whether the state history covers this block number, or the state can still advance to it. True if there is no
    /// state.
    private func isWithinReach(_ number: UInt64) throws(ImportError.Reason) -> Bool {
        try reading { () throws(StorageError) in try chain.stateHead().map { number >= $0.rowsFrom } ?? true }
    }

    /// Writes the batch. If the block replaces the head, this also moves the canonical chain to it, unless a
    /// finalized block would leave the chain.
    ///
    /// - Parameters:
    ///   - current: the head that the block replaces; nil if the head stays.
    ///   - diff: the block's state changes; nil if the store already has them, or if blocks aren't executed.
    private mutating func commit(
        _ candidate: ChainHead, _ body: BlockBody?, over current: ChainHead?, _ changes: WriteBatch, _ diff: StateDiff?,
        durable: Bool
    ) throws(ImportError.Reason) {
        var batch = changes
        outcome.changedAccounts = nil
        let move = try current.flatMap { (current) throws(ImportError.Reason) in
            try self.move(from: current, to: candidate, body)
        }
        var transactions = (dropped: [Transaction](), added: [Transaction]())
        var abandoned: UInt64?
        if let move {
            if diff == nil, !move.dropped.isEmpty, !move.added.isEmpty {
                try Reexecution(importer)?.checkReorg(
                    at: move.ancestor, branch: move.added.dropLast(body == nil ? 0 : 1).map(\.hash))
            }
            transactions = try reading { () throws(StorageError) in try move.write(into: &batch, chain) }
            if importer.rules.isFinalAtOnce { batch.put(.finalized, candidate.hash) }
            if !move.dropped.isEmpty {
                abandoned = try reading { () throws(StorageError) in
                    try Reorganization.lowerFinality(to: move.ancestor, in: &batch, chain)
                }
            }
        }
        if importer.executor != nil { try moveState(to: candidate, diff, by: move, &batch) }
        if move != nil { nodeHistory.take()?.complete(&batch) }
        if !batch.isEmpty {
            try reading { () throws(StorageError) in try chain.store.write(batch, durable: durable) }
        }
        if let move {
            head = candidate
            outcome.newHead = candidate
            outcome.droppedBlocks += move.dropped.count
            outcome.abandonedFinalized = abandoned ?? outcome.abandonedFinalized
            let capacity = ImportOutcome.maxDroppedTransactions - outcome.droppedTransactions.count
            outcome.droppedTransactions += transactions.dropped.prefix(capacity)
            outcome.addedTransactions += transactions.added
        } else if let diff {
            let id = BlockID(number: candidate.number, hash: candidate.hash)
            var pending = PendingDiff(block: id, body: body, diff: diff)
            if !movesHead { pending.writeNodeHistory(to: chain.store) }
            outcome.pendingDiff = pending
        }
        // The state after a new head is in the tables.
        if move != nil, kept?.block == candidate.hash { _ = kept.take()?.take() }
        last = candidate
        outcome.imported.append(candidate)
    }

    /// - Parameter move: nil if the block doesn't become the head.
    private func moveState(
        to block: ChainHead, _ diff: StateDiff?, by move: Reorganization?, _ batch: inout WriteBatch
    ) throws(ImportError.Reason) {
        let id = BlockID(number: block.number, hash: block.hash)
        // If the head moves to an earlier payload of a batch, the tables stay ahead.
        if diff == nil, move != nil, importer.allowsLead,
            try reading({ () throws(StorageError) in try StateLead(chain) })?.blocks.contains(id) == true
        {
            return
        }
        do throws(StateError) {
            if let diff {
                try chain.put(diff, after: id, parent: block.header.parentHash, isHead: move != nil, into: &batch)
            } else if move != nil {
                try chain.moveState(to: id, in: &batch)
            }
        } catch {
            // The state catches up with an unexecuted block later, provided that it can return to the common ancestor.
            if case .notKept = error, diff == nil, let move {
                if importer.stateRecovery != nil, !move.added.isEmpty { return }
                if try isWithinReach(move.dropped.isEmpty ? .max : move.ancestor.number) { return }
            }
            throw .execution(ExecutionError(error))
        }
    }

    /// The move of the canonical chain to the block; nil if a finalized block would leave the chain.
    private func move(from current: ChainHead, to block: ChainHead, _ body: BlockBody?) throws(ImportError.Reason)
        -> Reorganization?
    {
        try reading { () throws(StorageError) in
            let move = try Reorganization(from: current, to: block, body: body, chain: chain)
            guard let first = move.dropped.first, let finalized = try chain.newest(.finalized) else { return move }
            return first.number > finalized.number || importer.mayLeaveFinalized && !move.added.isEmpty ? move : nil
        }
    }

    private func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ImportError.Reason) -> Value {
        do throws(StorageError) {
            return try body()
        } catch {
            throw .storage(error)
        }
    }
}

extension HeaderRule {
    static let totalDifficulty = HeaderRule("the total difficulty must be below 2^256")
}
