import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// One operation on the chain, for a worker thread. It imports blocks or performs a request of the consensus engine, then
/// reads the data that the node needs next.
struct ChainJob: Sendable {
    let updater: ChainUpdater
    let genesis: Genesis
    let networkID: UInt64
    /// The senders whose accounts the pool needs after a new head, in no defined order.
    let senders: [Address]
    /// The senders whose accounts must be read even if the new block hasn't changed them.
    let unreadSenders: [Address]
    /// Whether to read the validators after a new head, for `PieceRelay`.
    var readsValidators: Bool = false
    /// Nil unless the node records its validator's signed height.
    var signing: SigningGate.Write?
    var signedHeight: (any SignedHeightStore)?

    var importer: ChainImporter { updater.importer }
    var store: ChainStore { importer.chain }
    var head: ChainHead { updater.tip.head }
    var now: Instant { updater.now }
    private var executor: (any BlockExecutor)? { importer.executor }

    func run(_ work: ChainQueue.Work) -> ChainJobResult {
        var result = ChainJobResult()
        switch work {
        // The downloader has checked the bodies against the headers.
        case .download(_, let blocks):
            var known = ImportKnowledge.checkedBodies
            known.state = updater.tip.keptState
            result.update = updater.importBlocks(blocks, known: known)
        case .headers(_, let headers):
            result.update = ChainUpdate(importer.importHeaders(headers, now: now), in: store)
        case .trusted(let stretch, let top):
            result.update = ChainUpdate(importer.follow(stretch, now: now), in: store)
            recordInvalidBlock(below: top, &result)
        case .closeGap(let numbers): closeGap(numbers, &result)
        case .pushed(let checked):
            var known = updater.known
            known.hasCheckedBodies = true
            if let verified = checked.verified { known.headers[checked.block.hash] = verified }
            result.update = updater.importBlocks([checked.block], known: known)
        case .request(let request, _): result.update = updater.perform(request)
        case .openState(let task): result.opened = task.run(on: store)
        case .resetState:
            do throws(StorageError) { result.resetState = try StateRecovery.resetState(of: store, to: genesis) } catch {
                result.update.outcome.failure = ImportFailure(
                    index: 0, error: ImportError(number: 0, hash: .zero, reason: .storage(error)))
            }
        case .change(let change, _): apply(change, &result)
        case .signingWrite: break
        case .state:
            let advance = importer.advanceState(now: now)
            (result.update, result.stateEnd) = (ChainUpdate(advance.outcome, in: store), advance.end)
            result.hasRestartedState = advance.hasRestarted
            recordInvalidBlock(below: BlockID(number: head.number, hash: head.hash), &result)
            if advance.end == .waiting, executor != nil, let block = advance.block {
                do throws(StorageError) { result.missingBodies = try blocksWithoutBodies(after: block.number) } catch {
                    result.stateEnd = .failed(
                        ImportError(number: block.number + 1, hash: .zero, reason: .storage(error)))
                }
            }
        }
        recordSignedHeight(after: work, &result)
        result.state = Result(catching: importer.executedBlock)
        if importer.hasTrustedSource || executor == nil { result.gaps = try? ChainHistory(store).gaps() }
        if let head = result.outcome.newHead ?? (result.stateEnd == .atHead ? head : nil) {
            readAccounts(at: head, &result)
        }
        if readsValidators, let head = result.outcome.newHead {
            result.validators = PieceRelay.readValidators(after: head, importer.rules, store)
        }
        return result
    }

    /// Records the height of a built block, a validated proposal or a new head, before the engine sees it and can sign.
    private func recordSignedHeight(after work: ChainQueue.Work, _ result: inout ChainJobResult) {
        let height = result.update.response?.signable?.number ?? result.outcome.newHead?.number
        do throws(StorageError) {
            result.signingRecord = try signing?.perform(height: height, in: store.store, and: signedHeight)
        } catch {
            if case .signingWrite = work { result.signingFailure = error }
            // A new head isn't undone. The next request to build or validate retries the write, and reports the error.
            guard case .request(let request, _) = work, let refusal = request.refusalToSign(.storage(error)) else {
                return
            }
            result.update.response = refusal
        }
    }

    private func closeGap(_ numbers: Range<UInt64>, _ result: inout ChainJobResult) {
        do throws(StorageError) {
            result.isGapClosed = try ChainHistory(store).closeGap(numbers)
            result.gaps = try ChainHistory(store).gaps()
        } catch {
            let failure = ImportError(number: numbers.upperBound - 1, hash: .zero, reason: .storage(error))
            result.update.outcome.failure = ImportFailure(index: 0, error: failure)
        }
    }

    private func recordInvalidBlock(below tip: BlockID?, _ result: inout ChainJobResult) {
        guard let tip, let error = result.outcome.failure?.error else { return }
        result.invalidChain = try? InvalidChain(error, tip: tip, store)
        guard let header = try? store.header(number: error.number, hash: error.hash),
            let body = try? store.body(number: error.number, hash: error.hash)
        else { return }
        result.badBlock = Block(header: header, body: body)
    }

    /// Returns the blocks without a stored body among the 128 canonical blocks after `number`. Most nodes download the
    /// oldest bodies first.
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

    /// With up to this many senders, all their accounts are read after each block. With more, only changed ones are
    /// updated.
    private static let maxSendersReadAlways = 1_024

    /// Collects the senders' accounts at a new head. If an account can't be read, the pool keeps its old values.
    private func readAccounts(at head: ChainHead, _ result: inout ChainJobResult) {
        var senders = senders
        if let changed = result.outcome.changedAccounts {
            // Take all changed accounts, to cover senders that have entered the pool while this job ran.
            for (address, account) in changed where !account.hasCode {
                result.accounts[address] = PoolAccount(nonce: account.nonce, balance: account.balance)
            }
            if senders.count > Self.maxSendersReadAlways { senders.removeAll { changed[$0]?.hasCode != true } }
        }
        guard var state = try? WorldState(after: head.hash, in: store) else { return }
        let acceptsContracts = executor?.contractEVM?.acceptsContracts ?? false
        for sender in (senders + unreadSenders).sorted() where result.accounts[sender] == nil {
            guard let account = try? state.poolAccount(sender, acceptsContracts: acceptsContracts) else { continue }
            result.accounts[sender] = account
        }
    }
}

/// The result of a `ChainJob`.
struct ChainJobResult: Sendable {
    var update = ChainUpdate()
    var accounts: [Address: PoolAccount] = [:]
    /// The validators after the new head, if they were read.
    var validators: [Address]?
    /// The record that the job has written, if any.
    var signingRecord: SigningRecord?
    /// Why `ChainQueue.Work.signingWrite` has failed.
    var signingFailure: StorageError?
    /// The block that the state has reached; nil if there is no state.
    var state: Result<BlockID?, StorageError> = .success(nil)
    /// The result of `ChainQueue.Work.change`.
    var change: Result<DevelopmentResult, ExecutionError>?
    /// The result of `ChainQueue.Work.openState`.
    var opened: StateTask.Result?
    /// The result of `ChainQueue.Work.resetState`: the block of the state; nil after a failure.
    var resetState: BlockID?
    /// Why the state stopped advancing; nil for other work.
    var stateEnd: StateAdvance.End?
    /// Whether a reorganization lost the state, so that execution has restarted at genesis.
    var hasRestartedState: Bool = false
    /// The blocks whose bodies the state waits for.
    var missingBodies: [BlockID] = []
    /// The history gaps after the job; nil if they can't have changed.
    var gaps: HistoryGaps?
    /// The result of `ChainQueue.Work.closeGap`: whether the blocks' bodies and receipts were all stored.
    var isGapClosed: Bool = false
    /// A stored block that has turned out to be invalid, and the chain that builds on it.
    var badBlock: Block?
    var invalidChain: InvalidChain?

    var outcome: ImportOutcome { update.outcome }

    /// Whether the state is known to have reached a block.
    func hasState(of head: ChainHead) -> Bool { state == .success(head.id) }
}
