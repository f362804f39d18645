import Chain
import Consensus
import DevP2P
import EthCrypto
import Execution
import Gossip
import KeyValue
import Primitives
import SansIO
import Storage
import Sync

/// One change of the chain, for a worker thread: it imports blocks or carries out a request of the consensus, then
/// reads the data that the node needs next.
struct ChainJob: Sendable {
    let store: ChainStore
    let genesis: Genesis
    let networkID: UInt64
    let rules: any ConsensusRules
    let forkChoice: ForkChoice
    let executor: (any BlockExecutor)?
    /// Whether a trusted source decides on the chain.
    let isTrusting: Bool
    /// Nil for the default.
    let targetGasLimit: UInt64?
    /// Whether new blocks may have blob transactions.
    let takesBlobs: Bool
    let head: ChainHead
    /// The transactions of the pool that are needed: for a new block the best ones, for other blocks those that they
    /// include, because their senders are known.
    let transactions: [RecoveredTransaction]
    /// The results of executing blocks that were built or judged on this head.
    let executions: [BlockExecution]
    /// The state after the last imported block.
    let keptState: KeptState?
    let sideState: KeptState?
    /// The senders whose accounts the pool needs after a new head, in no defined order.
    let senders: [Address]
    /// Those of them whose accounts must be read even if the new block hasn't changed them.
    let unreadSenders: [Address]
    let now: Instant

    private var config: ChainConfig { genesis.config }

    var importer: ChainImporter {
        var importer = ChainImporter(chain: store, config: config, rules: rules, executor: executor)
        (importer.forkChoice, importer.mayLeaveState) = (forkChoice, isTrusting)
        return importer
    }

    func run(_ work: ChainQueue.Work) -> ChainJobResult {
        var result = ChainJobResult()
        switch work {
        // The downloader has checked the bodies against the headers.
        case .download(_, let blocks):
            var known = ImportKnowledge.checkedBodies
            known.state = keptState
            result.outcome = importer.importBlocks(blocks, known: known, now: now)
        case .headers(_, let headers):
            result.outcome = importer.importHeaders(headers, now: now)
        case .trusted(let stretch, let top):
            result.outcome = importer.follow(stretch, now: now)
            noteInvalidBlock(below: top, &result)
        case .closeGap(let numbers): closeGap(numbers, &result)
        case .pushed(let checked):
            var known = known
            known.hasCheckedBodies = true
            if let verified = checked.verified { known.headers[checked.block.hash] = verified }
            result.outcome = importer.importBlocks([checked.block], known: known, now: now)
        case .request(let request, _): carryOut(request, &result)
        case .openState(let task): result.opened = task.run(on: store)
        case .change(let change, _): make(change, &result)
        case .state:
            let advance = importer.advanceState(now: now)
            (result.outcome, result.stateEnd) = (advance.outcome, advance.end)
            noteInvalidBlock(below: BlockID(number: head.number, hash: head.hash), &result)
            if advance.end == .waiting, executor != nil, let block = advance.block {
                result.lacking = (try? blocksWithoutBodies(after: block.number)) ?? []
            }
        }
        result.state = (try? store.stateHead())?.block
        if isTrusting || executor == nil { result.gaps = try? ChainHistory(store).gaps() }
        if let head = result.outcome.newHead ?? (result.stateEnd == .atHead ? head : nil) {
            readAccounts(at: head, &result)
        }
        if result.outcome.newHead != nil || result.hasDeclared {
            // After an error, the node keeps what it knows.
            result.finality = try? Finalities(safe: store.newest(.safe), finalized: store.newest(.finalized))
        }
        return result
    }

    private func closeGap(_ numbers: Range<UInt64>, _ result: inout ChainJobResult) {
        do throws(StorageError) {
            result.isGapClosed = try ChainHistory(store).closeGap(numbers)
            result.gaps = try ChainHistory(store).gaps()
        } catch {
            let failure: ImportError = ImportError(number: numbers.upperBound - 1, hash: .zero, reason: .storage(error))
            result.outcome.failure = ImportFailure(index: 0, error: failure)
        }
    }

    private func noteInvalidBlock(below tip: BlockID?, _ result: inout ChainJobResult) {
        guard let tip, let error = result.outcome.failure?.error else { return }
        result.invalidChain = try? InvalidChain(error, tip: tip, store)
        guard let header = try? store.header(number: error.number, hash: error.hash),
            let body = try? store.body(number: error.number, hash: error.hash)
        else { return }
        result.badBlock = Block(header: header, body: body)
    }

    /// The first blocks above a number whose bodies aren't stored. Most nodes download the oldest first.
    private func blocksWithoutBodies(after number: UInt64) throws(StorageError) -> [BlockID] {
        var blocks: [BlockID] = []
        for offset in 1...128 as ClosedRange<UInt64> {
            let number = number &+ offset
            guard let hash = try store.canonicalHash(number) else { break }
            if try !store.hasRecord(in: .bodies, number: number, hash: hash) {
                blocks.append(BlockID(number: number, hash: hash))
            }
        }
        return blocks
    }

    private var known: ImportKnowledge {
        var known = ImportKnowledge()
        known.executions = executions
        (known.state, known.sideState) = (keptState, sideState)
        known.senders = Dictionary(transactions.map { ($0.transaction.hash, $0.sender) }) { first, _ in first }
        return known
    }

    private func carryOut(_ request: ChainRequest, _ result: inout ChainJobResult) {
        switch request {
        case .build(let draft): build(draft, &result)
        case .judge(let block):
            do throws(ImportError.Reason) {
                result.execution = try importer.judge(block, known: known)
                result.response = .judged(block, nil)
            } catch {
                result.response = .judged(block, ImportError(number: block.number, hash: block.hash, reason: error))
            }
        case .commit(let block):
            result.outcome = importer.importBlocks([block], known: known, durable: true, now: now)
            result.response = .committed(block, result.outcome.failure?.error)
        case .insert(let handed): insert(handed, &result)
        case .setHead(let hash):
            result.outcome = importer.setHead(hash, now: now)
            result.response = .headSet(hash, result.outcome.failure?.error)
        case .declare(let finality, let hash):
            do throws(ImportError.Reason) {
                try importer.declare(finality, hash)
                result.hasDeclared = true
                result.response = .declared(finality, hash, nil)
            } catch {
                result.response = .declared(finality, hash, ImportError(number: 0, hash: hash, reason: error))
            }
        case .reportFailure: break
        }
    }

    private func insert(_ handed: HandedBlock, _ result: inout ChainJobResult) {
        let block = handed.block
        result.outcome = importer.insert(block, known: known, now: now)
        let error = result.outcome.failure?.error
        if error == nil, let accessList = handed.accessList {
            var batch = WriteBatch()
            batch.put(accessList: accessList, number: block.number, hash: block.hash)
            // If this fails, the list is downloaded.
            try? store.store.write(batch, durable: false)
        }
        let isVerified = executor != nil && error == nil && (try? store.hasReachedState(after: block.hash)) ?? false
        result.response = .inserted(block, isVerified: isVerified, error)
    }

    private func build(_ draft: BlockDraft, _ result: inout ChainJobResult) {
        do throws(BuildError) {
            guard let executor else { throw .execution(.notExecuting) }
            var builder = BlockBuilder(chain: store, config: config, executor: executor, chosenGasLimit: targetGasLimit)
            builder.takesBlobs = takesBlobs
            builder.transactionTime = max(.seconds(1), .seconds(Int64(clamping: rules.period ?? 0)) / 2)
            let parent: ChainHead?
            do throws(StorageError) {
                parent = draft.parent == head.hash ? head : try store.head(draft.parent)
            } catch {
                throw .execution(.storage(error))
            }
            guard let parent else { throw .unknownParent }
            let built = try builder.build(on: parent, transactions: transactions, draft: draft)
            result.execution = built.execution
            result.response = .built(built, draft)
        } catch {
            result.response = .notBuilt(error, draft)
        }
    }

    /// The accounts of up to this many senders are read after each block, whatever it has changed.
    private static let maxSendersReadAlways = 1_024

    /// If an account can't be read, the pool keeps its old values.
    private func readAccounts(at head: ChainHead, _ result: inout ChainJobResult) {
        var senders = senders
        if let changed = result.outcome.changedAccounts {
            // Also for senders that have entered the pool while this job ran.
            for (address, account) in changed where !account.hasCode {
                result.accounts[address] = PoolAccount(nonce: account.nonce, balance: account.balance)
            }
            if senders.count > Self.maxSendersReadAlways { senders.removeAll { changed[$0]?.hasCode != true } }
        }
        guard var state = try? WorldState(after: head.hash, in: store) else { return }
        let acceptsContracts = (executor as? EVMExecutor)?.acceptsContracts ?? false
        for sender in (senders + unreadSenders).sorted() where result.accounts[sender] == nil {
            guard let account = try? state.poolAccount(sender, acceptsContracts: acceptsContracts) else { continue }
            result.accounts[sender] = account
        }
    }
}

/// The result of a `ChainJob`.
struct ChainJobResult: Sendable {
    var outcome = ImportOutcome()
    /// The response to a request of the consensus.
    var response: ChainResponse?
    /// The result of executing a block that was built or judged.
    var execution: BlockExecution?
    /// Nil if it can't have changed.
    var finality: Finalities?
    var hasDeclared = false
    var accounts: [Address: PoolAccount] = [:]
    /// The block after which the state is now; nil if there is none.
    var state: BlockID?
    /// The result of `ChainQueue.Work.change`: the head after it.
    var change: Result<ChainHead, ExecutionError>?
    /// The result of `ChainQueue.Work.openState`.
    var opened: StateTask.Result?
    /// Why the work on the state has ended; nil for other work.
    var stateEnd: StateAdvance.End?
    /// The blocks whose bodies the state waits for.
    var lacking: [BlockID] = []
    /// Nil if they can't have changed.
    var gaps: HistoryGaps?
    /// The result of `ChainQueue.Work.closeGap`: whether the blocks had their records.
    var isGapClosed: Bool = false
    /// A stored block that has turned out to be invalid, and the chain that builds on it.
    var badBlock: Block?
    var invalidChain: InvalidChain?
}

/// The newest blocks that were declared safe and finalized.
struct Finalities: Sendable {
    var safe: ChainHead?
    var finalized: ChainHead?
}
