import StarlingBlocks
package import StarlingEngines
package import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The sans-IO logic of the Engine API calls that change the chain (execution-apis, src/engine).
///
/// A payload is `VALID` only if this node has executed it. While the state is behind the chain, the status is `SYNCING`, and the
/// consensus client stays in optimistic mode.
package struct EngineProcedures: Sendable {
    /// Whether this node executes blocks. Then every block in its store is valid, unless its state is behind.
    private let isExecuting: Bool
    private let hasBuiltInEVM: Bool

    package init(executor: (any BlockExecutor)?) {
        isExecuting = executor != nil
        // Not `underlyingEVM`: a wrapper makes the system calls itself, and its bug must not mark a valid block as invalid.
        hasBuiltInEVM = executor is EVMExecutor
    }

    // MARK: engine_newPayload

    /// Stores a block with a known parent, and executes it if the node can. Other blocks wait in memory.
    package func newPayload(_ handed: HandedBlock) -> EngineStep {
        .useMemory { memory in
            let status = memory.invalid.status(of: handed.block.hash, parent: handed.block.header.parentHash)
            if let status { return .respond(status) }
            return .read { (store) throws(StorageError) in try place(handed, in: store) }
        }
    }

    private func place(_ handed: HandedBlock, in store: ChainStore) throws(StorageError) -> EngineStep {
        let hash = handed.block.hash
        let parentHash = handed.block.header.parentHash
        let unverified: PayloadStatus = try store.isCanonical(parentHash) ? .syncing : .accepted
        if try store.contains(hash) {
            if try hasExecuted(hash, store) { return .respond(.valid(hash)) }
            if try store.hasRecord(in: .bodies, number: handed.block.number, hash: hash) { return .respond(unverified) }
        }
        guard let parent = try store.header(parentHash) else {
            return .readInvalidChains { chains, memory in
                memory.waiting.add(handed)
                return .respond(invalidAncestor(of: hash, chains, &memory) ?? .syncing)
            }
        }
        // If the parent is a proof-of-work block, `latestValidHash` is zero.
        let latestValid: Hash32? =
            try hasExecuted(parentHash, store) ? parent.difficulty.isZero ? parentHash : .zero : nil
        return .request(.insert(handed)) { response in
            guard case .inserted(_, let isVerified, let error)? = response else { return .stopping }
            guard let error else {
                if isVerified { return .respond(.valid(hash)) }
                // `isVerified` is also false after a failed read.
                return .read { (store) throws(StorageError) in
                    .respond(try hasExecuted(hash, store) ? .valid(hash) : unverified)
                }
            }
            return .useMemory { memory in
                guard isInvalid(error) else {
                    // Keep the payload: the consensus client won't send it again, and peers may not have it.
                    memory.waiting.add(handed)
                    return error.reason.isDatabaseFailure ? .internalError("\(error)") : .respond(unverified)
                }
                let status = PayloadStatus.invalid("\(error)", latestValid: latestValid)
                memory.invalid.add(hash, status)
                return .respond(status)
            }
        }
    }

    /// Returns INVALID if a block that isn't stored is known to descend from an invalid one, which may have come from a peer.
    private func invalidAncestor(of hash: Hash32, _ chains: [InvalidChain], _ memory: inout PayloadMemory)
        -> PayloadStatus?
    {
        for chain in chains where isInvalid(chain.error) {
            let status: PayloadStatus = .invalid("\(chain.error)", latestValid: chain.latestValid)
            for hash in [chain.error.hash, chain.tip] { memory.invalid.add(hash, status) }
        }
        // Each payload inherits the status of its parent.
        for handed in memory.waiting.path(to: hash) {
            if let status = memory.invalid.status(of: handed.block.hash, parent: handed.block.header.parentHash) {
                memory.invalid.add(hash, status)
                return status
            }
        }
        return memory.invalid.status(of: hash)
    }

    /// Whether an error proves the block invalid, rather than being a local failure.
    private func isInvalid(_ error: ImportError) -> Bool {
        switch (error.reason, error.cause) {
        // A failed system call proves it only with the built-in EVM, because an external plugin may be at fault.
        case (.execution(.systemContract), _): hasBuiltInEVM
        case (_, .sender): true
        case (_, .clock), (_, .local): false
        }
    }

    // MARK: engine_forkchoiceUpdated

    /// Makes a stored block the head. For any other block, starts downloading its chain.
    package func forkchoiceUpdated(_ state: ForkchoiceState) -> EngineStep {
        guard !state.head.isZero else { return .respond(.invalid("the head is zero")) }
        return .read { (store) throws(StorageError) in
            guard let head = try store.header(state.head) else {
                return .readInvalidChains { chains, memory in
                    if let status = invalidAncestor(of: state.head, chains, &memory) { return .respond(status) }
                    return .follow(state.head, memory.waiting.path(to: state.head))
                }
            }
            // Check this first, because a rejected call must have no effect.
            if let misplaced = try state.misplaced(below: head, in: store, knowsAllAncestors: isExecuting) {
                return .invalidForkchoice("the \(misplaced.rawValue) block isn't an ancestor of the head")
            }
            return .request(.setHead(state.head)) { response in
                guard case .headSet(_, let error)? = response else { return .stopping }
                if let error { return headRefused(state.head, error) }
                let respond = EngineStep.read { (store) throws(StorageError) in
                    try hasExecuted(state.head, store) ? .respond(.valid(state.head), head: head) : .respond(.syncing)
                }
                return declare(.finalized, state.finalized, then: declare(.safe, state.safe, then: respond))
            }
        }
    }

    private func headRefused(_ hash: Hash32, _ error: ImportError) -> EngineStep {
        switch error.reason {
        // The specification allows ignoring a request to rewind to an ancestor of the head. This node does so if the
        // rewind would undo a finalized block, or if the ancestor's state or body is pruned.
        case .finalized, .execution(.stateNotKept):
            .read { (store) throws(StorageError) in
                guard try store.isCanonical(hash) else { return .invalidForkchoice(error.lastingRefusal ?? "\(error)") }
                return .respond(try hasExecuted(hash, store) ? .valid(hash) : .syncing)
            }
        default: .internalError("\(error)")
        }
    }

    private func declare(_ finality: Finality, _ hash: Hash32, then next: EngineStep) -> EngineStep {
        guard !hash.isZero else { return next }
        return .request(.declare(finality, hash)) { response in
            guard case .declared(_, _, let error)? = response else { return .stopping }
            if let error, case .storage = error.reason { return .internalError("\(error)") }
            return next
        }
    }

    private func hasExecuted(_ hash: Hash32, _ store: ChainStore) throws(StorageError) -> Bool {
        isExecuting ? try store.hasReachedState(after: hash) : false
    }
}

extension ImportError.Reason {
    /// Whether the database is unreadable or damaged. A full disk only delays a block.
    fileprivate var isDatabaseFailure: Bool {
        switch self {
        case .storage(let error), .header(.storage(let error)), .execution(.storage(let error)): !error.isTemporary
        case .execution(.state), .execution(.malformedState): true
        case .execution(.inTransaction(_, let error)): Self.execution(error).isDatabaseFailure
        default: false
        }
    }
}
