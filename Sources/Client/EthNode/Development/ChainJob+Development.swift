import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

extension ChainJob {
    func apply(_ change: DevelopmentChange, _ result: inout ChainJobResult) {
        do throws(ExecutionError) {
            switch change {
            case .mine(let plan):
                let mined = try mine(plan, &result.update)
                try settleFinality(below: mined.head.number)
                return result.change = .success(mined)
            case .preview(let plan):
                return result.change = .success(DevelopmentResult(head: head, preview: try preview(plan)))
            case .mineEmpty(let count, let interval):
                try EmptyBlockRun(on: head, importer: importer).mine(count, interval: interval)
            case .amend(let accounts): try amend(accounts)
            case .load(let dump): try amend(by: try dump.diff(to: head, in: store))
            case .restore(let snapshot): try mappingStorageError { () throws(StorageError) in try restore(snapshot) }
            case .rewind(let hash): try rewind(to: hash)
            case .restart: try restart()
            }
            let head = try reportHead(&result)
            try settleFinality(below: head.number)
            result.change = .success(DevelopmentResult(head: head))
        } catch {
            // A run of blocks may have failed halfway.
            _ = try? reportHead(&result)
            result.change = .failure(error)
        }
    }

    /// Reads the head from the store, and records in `result` whether it has changed.
    private func reportHead(_ result: inout ChainJobResult) throws(ExecutionError) -> ChainHead {
        var head: ChainHead?
        try mappingStorageError { () throws(StorageError) in head = try store.head() }
        guard let head else { throw .stateNotKept(.zero) }
        if head.hash != self.head.hash {
            var outcome = ImportOutcome()
            outcome.newHead = head
            outcome.droppedBlocks = Int(clamping: self.head.number - min(head.number, self.head.number))
            result.update = ChainUpdate(outcome, in: store)
        }
        // After any development change, the state is at the head.
        result.stateEnd = .atHead
        return head
    }

    private func amend(_ accounts: [AccountChange]) throws(ExecutionError) {
        guard !accounts.isEmpty else { return }
        var state = try WorldState(after: head.hash, in: store)
        try state.amend(accounts)
        try amend(by: try state.commit())
    }

    private func amend(by diff: StateDiff) throws(ExecutionError) {
        var batch = WriteBatch()
        do throws(StateError) { try store.amendState(by: diff, in: &batch) } catch { throw ExecutionError(error) }
        try mappingStorageError { () throws(StorageError) in try store.store.write(batch, durable: false) }
    }

    private func restore(_ snapshot: any KeyValueReader) throws(StorageError) {
        try store.store.restore(EthConfiguration.columns, from: snapshot)
    }

    /// The importer refuses to undo a finalized block, so finality is rewound first.
    private func rewind(to hash: Hash32) throws(ExecutionError) {
        var number: UInt64?
        try mappingStorageError { () throws(StorageError) in number = try store.number(of: hash) }
        try settleFinality(below: number ?? head.number)
        guard let failure = importer.setHead(hash, now: now).failure else { return }
        try settleFinality(below: head.number)
        if case .execution(let error) = failure.error.reason { throw error }
        throw .refused("\(failure.error)")
    }

    /// Stores the safe and the finalized block that belong to a head, unless the store has them.
    private func settleFinality(below head: UInt64) throws(ExecutionError) {
        let depth = (importer.rules as? DevelopmentRules)?.safeDepth ?? 0
        try mappingStorageError { () throws(StorageError) in
            var batch = WriteBatch()
            for (finality, lag) in [(Finality.finalized, 2 * depth), (.safe, depth)] {
                guard let hash = try store.canonicalHash(head - min(head, lag)),
                    try store.newest(finality)?.hash != hash
                else { continue }
                batch.put(finality, hash)
            }
            if !batch.isEmpty { try store.store.write(batch, durable: false) }
        }
    }

    private func restart() throws(ExecutionError) {
        var batch = WriteBatch()
        for column in EthConfiguration.columns { batch.delete(column, from: [], to: nil) }
        try mappingStorageError { () throws(StorageError) in try store.store.write(batch, durable: false) }
        try GenesisState.commit(genesis, into: store, networkID: networkID)
    }

    private func mappingStorageError(_ body: () throws(StorageError) -> Void) throws(ExecutionError) {
        do throws(StorageError) { try body() } catch { throw .storage(error) }
    }
}
