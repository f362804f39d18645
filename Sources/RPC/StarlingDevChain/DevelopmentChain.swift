package import Chain
import Consensus
import DequeModule
import EthNode
import EthService
import Execution
import Gossip
import KeyValue
package import NodeNIO
package import Primitives
package import StarlingJSONRPC
import Storage

/// A chain that makes blocks when its user says so, and whose user may change what is in it: what `starling dev` adds to a node.
///
/// It decides on the blocks of a node with the consensus `Development`, which nobody else has. One thing happens at a time, in the order
/// of the calls.
package actor DevelopmentChain: DevelopmentControl {
    /// When blocks are made.
    package struct Mining: Hashable, Sendable {
        /// Whether a transaction gets a block at once.
        package var isInstant: Bool
        /// The time between blocks that come by themselves; nil if none do.
        package var interval: Duration?

        package init(isInstant: Bool, interval: Duration?) { (self.isInstant, self.interval) = (isInstant, interval) }
    }

    private struct Snapshot {
        let id: UInt64
        let store: any KeyValueReader
        let pool: [(transaction: PooledTransaction, sender: Address)]
        let clock: DevelopmentClock
    }

    /// Each holds what has changed since.
    private static let maxSnapshots = 10_000

    private let service: NodeService
    private let store: ChainStore
    private let config: ChainConfig
    /// The account that gets the fees.
    private let author: Address
    private var head: ChainHead
    private var clock = DevelopmentClock()
    private var mining = Mining(isInstant: false, interval: nil)
    private var ticking: Task<Void, Never>?
    private var snapshots: [Snapshot] = []
    private var lastSnapshot: UInt64 = 0
    private var impersonated: Set<Address> = []
    private var impersonatesAll = false
    // Whoever comes while another one's turn lasts waits here.
    private var isBusy = false
    private var waiting: Deque<CheckedContinuation<Void, Never>> = []

    /// - Parameter service: runs a node with the consensus `Development`.
    /// - Throws: `NodeServiceError.notRunning`; a `StorageError` if the chain can't be read.
    package init(_ service: NodeService) async throws {
        self.service = service
        let (store, configuration, head) = try await service.chain { ($0.chainStore, $0.configuration, $0.status.head) }
        (self.store, self.head, config) = (store, head, configuration.genesis.config)
        author = configuration.producer ?? .zero
    }

    private func enter() async {
        if isBusy { await withCheckedContinuation { waiting.append($0) } }
        isBusy = true
    }

    private func leave() {
        if let next = waiting.popFirst() { next.resume() } else { isBusy = false }
    }

    private var now: Int64 { NodeClock.systemTime() / 1_000_000_000 }

    /// What a call sees that is to be executed in the next block.
    package var nextBlock: BlockOverrides {
        var block = BlockOverrides()
        (block.number, block.time) = (head.number + 1, clock.timestamp(after: head.timestamp, now: now))
        block.baseFee = GasRules.nextBaseFee(parent: head.header, config: config)
        return block
    }

    // MARK: Transactions

    /// Adds a transaction to the pool. With instant blocks it is in one when this returns, unless it waits for an earlier nonce.
    ///
    /// - Parameter sender: nil for the account that has signed it.
    /// - Throws: the pool's reason, as the client gets it.
    package func submit(_ transaction: PooledTransaction, from sender: Address? = nil) async throws(RPCError) -> Hash32
    {
        await enter()
        defer { leave() }
        if mining.isInstant { try checkFee(of: transaction.transaction) }
        let hash: Hash32
        do throws(SubmissionError) {
            if let sender {
                hash = try await service.submit(transaction, from: sender)
            } else {
                hash = try await service.submit(transaction)
            }
        } catch {
            throw .failed("\(error)")
        }
        guard mining.isInstant, let block = try await seal(allowsEmpty: false) else { return hash }
        if let skipped = block.skipped.first(where: { $0.transaction.hash == hash }) {
            try await remove(hash)
            throw .failed("\(skipped.error)")
        }
        return hash
    }

    /// Nobody waits for a block in which the base fee is lower: without transactions there is none.
    private func checkFee(of transaction: Transaction) throws(RPCError) {
        guard let baseFee = nextBlock.baseFee, transaction.maxFeePerGas < baseFee else { return }
        throw .failed(
            "max fee per gas less than block base fee: maxFeePerGas: \(transaction.maxFeePerGas), baseFee: \(baseFee)")
    }

    /// Removes a transaction from the pool. Returns false if it isn't there.
    func drop(_ hash: Hash32) async throws(RPCError) -> Bool {
        await enter()
        defer { leave() }
        return try await remove(hash)
    }

    @discardableResult
    private func remove(_ hash: Hash32) async throws(RPCError) -> Bool {
        let pooled = try await pooled()
        let kept = pooled.filter { $0.transaction.hash != hash }
        guard kept.count < pooled.count else { return false }
        try await replacePool(by: kept)
        return true
    }

    private func pooled() async throws(RPCError) -> [(transaction: PooledTransaction, sender: Address)] {
        try await asking { () async throws(NodeServiceError) in
            try await service.chain { chain in
                let pool = chain.transactionPool
                return pool.senders.flatMap { sender in
                    let transactions = pool.transactions(of: sender)
                    return (transactions.ready + transactions.queued).map { ($0.pooled, $0.sender) }
                }
            }
        }
    }

    private func replacePool(
        by transactions: [(transaction: PooledTransaction, sender: Address)]
    ) async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in try await service.develop { .clearPool($0) } }
        // One that isn't possible any more is left out.
        for (transaction, sender) in transactions { _ = try? await service.submit(transaction, from: sender) }
    }

    // MARK: Impersonation

    /// Whether transactions are executed in the name of an account without its signature.
    func isImpersonated(_ address: Address) -> Bool { impersonatesAll || impersonated.contains(address) }

    func impersonate(_ address: Address, _ flag: Bool) {
        if flag { impersonated.insert(address) } else { impersonated.remove(address) }
    }

    func impersonateAll(_ flag: Bool) { impersonatesAll = flag }

    // MARK: Blocks

    /// Makes blocks with what is in the pool, empty ones too.
    ///
    /// - Parameters:
    ///   - interval: the seconds from each block to the next.
    ///   - timestamp: that of the first block; nil for the one that is due.
    func mine(_ count: UInt64 = 1, interval: UInt64? = nil, at timestamp: UInt64? = nil) async throws(RPCError) {
        await enter()
        defer { leave() }
        if let timestamp { try choose(timestamp) }
        for index in 0..<count {
            guard !Task.isCancelled else { throw .stopping }
            if index > 0, let interval { try choose(head.timestamp + max(1, min(interval, DevelopmentClock.latest))) }
            _ = try await seal(allowsEmpty: true)
        }
    }

    /// Makes a block on the head.
    ///
    /// - Returns: nil if there is nothing to put into it, and it may not be empty.
    private func seal(allowsEmpty: Bool) async throws(RPCError) -> BuiltBlock? {
        let timestamp = clock.timestamp(after: head.timestamp, now: now)
        var draft = BlockDraft(parent: head.hash, timestamp: timestamp, author: author)
        draft.difficulty = .zero
        // What contracts read as random is the same in each run that has the same blocks.
        draft.mixHash = head.hash
        draft.allowsEmptyBlock = allowsEmpty
        let built: BuiltBlock
        switch try await request(.build(draft)) {
        case .built(let block, _): built = block
        case .notBuilt(.nothingToSeal, _): return nil
        case .notBuilt(let error, _): throw .failed("no block was mined: \(error)")
        default: throw .stopping
        }
        guard case .committed(let block, let error) = try await request(.commit(built.block)) else { throw .stopping }
        if let error { throw .internalError("\(error)") }
        head = ChainHead(hash: block.hash, header: block.header, totalDifficulty: head.totalDifficulty)
        clock.passed(timestamp, now: now)
        return built
    }

    private func request(_ request: ChainRequest) async throws(RPCError) -> ChainResponse {
        let response = try await asking { () async throws(NodeServiceError) in try await service.request(request) }
        guard let response else { throw .stopping }
        return response
    }

    private func asking<Answer>(
        _ body: () async throws(NodeServiceError) -> Answer
    ) async throws(RPCError) -> Answer {
        do throws(NodeServiceError) { return try await body() } catch { throw .internalError("\(error)") }
    }

    /// Changes when blocks are made.
    package func setMining(_ change: @Sendable (inout Mining) -> Void) {
        let former = mining.interval
        change(&mining)
        guard mining.interval != former else { return }
        ticking?.cancel()
        ticking = mining.interval.map { interval in
            Task { [weak self] in
                while (try? await Task.sleep(for: interval)) != nil, let self { try? await self.mine() }
            }
        }
    }

    // MARK: Time

    /// Moves the time. Returns how many seconds it is ahead of the clock now.
    func advance(by seconds: UInt64) -> Int64 {
        clock.advance(by: seconds)
        return clock.offset
    }

    /// Chooses the timestamp of the next block.
    func choose(_ timestamp: UInt64) throws(RPCError) {
        guard timestamp > head.timestamp else {
            throw .failed(
                "Timestamp \(timestamp) is lower than or equal to previous block's timestamp \(head.timestamp)")
        }
        guard timestamp <= DevelopmentClock.latest else { throw .failed("timestamp \(timestamp) is too high") }
        clock.choose(timestamp)
    }

    // MARK: Changes that no block makes

    /// Changes an account at once. The head stays the same block.
    func amend(_ account: AccountChange) async throws(RPCError) {
        await enter()
        defer { leave() }
        try await make(.amend([account]))
    }

    /// Keeps the chain as it is now. Returns the id for `revert`.
    package func snapshot() async throws(RPCError) -> UInt64 {
        await enter()
        defer { leave() }
        guard snapshots.count < Self.maxSnapshots else {
            throw .failed("the limit of \(Self.maxSnapshots) snapshots is reached: revert to one of them first")
        }
        let pool = try await pooled()
        let reader: any KeyValueReader
        do throws(StorageError) { reader = try store.store.snapshot() } catch { throw .internalError("\(error)") }
        lastSnapshot += 1
        snapshots.append(Snapshot(id: lastSnapshot, store: reader, pool: pool, clock: clock))
        return lastSnapshot
    }

    /// Makes the chain again what it was at a snapshot, which is gone then, with all later ones. Returns false if there is none.
    func revert(to id: UInt64) async throws(RPCError) -> Bool {
        await enter()
        defer { leave() }
        guard let index = snapshots.firstIndex(where: { $0.id == id }) else { return false }
        let snapshot = snapshots[index]
        snapshots.removeSubrange(index...)
        try await replacePool(by: [])
        try await make(.restore(snapshot.store))
        clock = snapshot.clock
        if !snapshot.pool.isEmpty { try await replacePool(by: snapshot.pool) }
        return true
    }

    /// Makes an earlier block the head again, as eth-ape does after each test. Snapshots stay.
    package func rewind(to hash: Hash32) async throws(RPCError) {
        await enter()
        defer { leave() }
        try await make(.rewind(hash))
    }

    /// Begins anew with the genesis block. Snapshots and impersonated accounts are gone.
    func restart() async throws(RPCError) {
        await enter()
        defer { leave() }
        (snapshots, clock, impersonated, impersonatesAll) = ([], DevelopmentClock(), [], false)
        try await replacePool(by: [])
        try await make(.restart)
    }

    private func make(_ change: DevelopmentChange) async throws(RPCError) {
        let result = try await asking { () async throws(NodeServiceError) in
            try await service.develop { .change(change, $0) }
        }
        do throws(ExecutionError) { head = try result.get() } catch { throw .internalError("\(error)") }
    }
}

extension RPCContext {
    var developmentChain: DevelopmentChain? { node.development as? DevelopmentChain }
}
