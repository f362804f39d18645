import DequeModule
package import StarlingBlocks
import StarlingEngines
import StarlingEthNode
package import StarlingEthRPC
import StarlingEthRuntime
import StarlingExecution
import StarlingGossip
package import StarlingJSONRPC
package import StarlingPrimitives
package import StarlingRuntime
package import StarlingStorage

/// The chain of `starling dev`: it mines on request, and lets its user change the state, the time and the history.
///
/// It controls a node with the `Development` consensus. Operations run one at a time, in the order of the calls.
package actor DevelopmentChain: DevelopmentControl {
    /// When blocks are mined.
    package struct Mining: Hashable, Sendable {
        /// Automine: whether executable transactions are mined at once.
        package var isInstant: Bool
        /// The time between blocks that are mined without a request; nil if there are none.
        package var interval: Duration?

        package init(isInstant: Bool, interval: Duration?) { (self.isInstant, self.interval) = (isInstant, interval) }
    }

    package nonisolated let rewinds: RewindLog = RewindLog()
    let node: DevelopmentNode
    let config: ChainConfig
    let defaultCoinbase: Address
    let log: TransactionLog?
    /// Whether the clock starts at the head's timestamp even if that is in the past.
    let startsAtHead: Bool
    /// Identifies this run of the chain until the next reset, so that tools can discard their caches.
    var instanceID: Hash32 = .newInstanceID()
    var head: ChainHead
    var settings: BlockSettings
    /// The minimum gas price after a reset.
    private(set) var defaultMinGasPrice: UInt256 = .zero
    var mining: Mining = Mining(isInstant: false, interval: nil)
    var ticking: Task<Void, Never>?
    /// Set while `anvil_reorg` runs, which suspends automine and interval mining.
    var reorganizing: ReorganizationArrivals?
    var snapshots: [DevelopmentSnapshot] = []
    var lastSnapshot: UInt64 = 0
    var impersonation: Impersonation = Impersonation()
    /// The limits that the pool was last given.
    private var poolLimits: ChosenLimits = ChosenLimits()
    // An actor is reentrant, so operations that await the node need this lock.
    private var isBusy: Bool = false
    private var waiting: Deque<CheckedContinuation<Void, Never>> = []

    /// - Parameters:
    ///   - service: runs a node with the `Development` consensus.
    ///   - startsAtHead: whether the clock starts at the head's timestamp instead of the system time.
    ///   - journal: keeps the pending transactions across restarts. Its transactions are resubmitted now.
    ///   - log: writes a line of output for each mined transaction. It may block.
    /// - Throws: `NodeServiceError.notRunning`; a `StorageError` if the chain can't be read.
    package init(
        _ service: NodeService, startsAtHead: Bool = false, journal: TransactionJournal? = nil,
        log: (@Sendable (String) -> Void)? = nil
    ) async throws {
        let (store, configuration, head) = try await service.chain { ($0.chainStore, $0.configuration, $0.status.head) }
        node = DevelopmentNode(service: service, store: store, journal: journal)
        (self.head, config, self.log) = (head, configuration.genesis.config, log.map(TransactionLog.init))
        defaultCoinbase = configuration.producer ?? .zero
        self.startsAtHead = startsAtHead
        settings = BlockSettings(after: head, coinbase: defaultCoinbase, startsAtHead: startsAtHead, now: Self.now)
        // An empty change applies this run's finality lag. It also awaits the node's first job, which repairs the state
        // after a deep rewind by an earlier release.
        _ = try await node.change(.amend([]))
        try await node.restorePool()
    }

    /// The system time in seconds since the Unix epoch.
    static var now: Int64 { NodeClock.systemTime() / 1_000_000_000 }

    func lock() async {
        if isBusy { await withCheckedContinuation { waiting.append($0) } }
        isBusy = true
    }

    func unlock() {
        if let next = waiting.popFirst() { next.resume() } else { isBusy = false }
    }

    /// Changes the chain. The caller holds the lock.
    @discardableResult
    func apply(_ change: DevelopmentChange) async throws(RPCError) -> DevelopmentResult {
        do throws(RPCError) {
            let result: DevelopmentResult = try await node.change(change)
            head = result.head
            return result
        } catch {
            // A change that fails halfway may have moved the head.
            head = (try? node.store.head()) ?? head
            throw error
        }
    }

    /// Passes the next block's gas limit and base fee to the pool, if they have changed.
    func updatePool() async throws(RPCError) {
        guard settings.limits != poolLimits else { return }
        try await node.setLimits(settings.limits)
        poolLimits = settings.limits
    }

    // MARK: The next block

    package var nextBlock: BlockOverrides { settings.fields(after: head, config: config, now: Self.now) }
    /// The chain's time in seconds since the Unix epoch.
    package var time: UInt64 { settings.clock.time(now: Self.now) }
    package var isAutomining: Bool { mining.isInstant }
    package var minGasPrice: UInt256 { settings.minGasPrice }

    package func setDefaultMinGasPrice(_ price: UInt256) {
        defaultMinGasPrice = price
        settings.minGasPrice = price
    }

    package func pendingBlock() async throws(RPCError) -> PendingBlock {
        await lock()
        defer { unlock() }
        return PendingBlock(parent: head.header, fields: nextBlock, transactions: try await node.candidates())
    }

    package func pendingChain() async throws(RPCError) -> ChainStore {
        await lock()
        defer { unlock() }
        var plan = settings.plan(after: head, now: Self.now)
        plan.transactions = try await node.candidates()
        guard let view = try await apply(.preview(plan)).preview else {
            throw .internalError("no pending block was built")
        }
        return view
    }

    /// Changes the settings of the next blocks. `change` also gets the head and the system time.
    @discardableResult
    func configure<Value: Sendable>(
        _ change: @Sendable (inout BlockSettings, ChainHead, Int64) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        await lock()
        defer { unlock() }
        let value: Value = try change(&settings, head, Self.now)
        try await updatePool()
        try await automine()
        return value
    }

    // MARK: Transactions

    /// Adds a transaction to the pool. With automine it is mined before this returns, unless it has a nonce gap.
    ///
    /// - Parameter sender: the impersonated sender; nil to recover the sender from the signature.
    /// - Throws: the JSON-RPC error for a transaction that is underpriced, refused by the pool, or can't be executed
    ///   or stored.
    package func submit(_ transaction: PooledTransaction, from sender: Address? = nil) async throws(RPCError) -> Hash32
    {
        try await accept(transaction, from: sender).stored()
    }

    package func submit(all transactions: [PooledTransaction]) async -> [Result<Hash32, RPCError>] {
        await AcceptedTransaction.submit(transactions, to: self)
    }

    func accept(_ transaction: PooledTransaction, from sender: Address?) async throws(RPCError) -> AcceptedTransaction {
        await lock()
        defer { unlock() }
        try settings.checkFees(of: transaction.transaction, in: mining.isInstant ? nextBlock : nil, config: config)
        let accepted: AcceptedTransaction = try await node.submit(transaction, from: sender)
        if accepted.isNew { reorganizing?.append((transaction, sender)) }
        guard accepted.isNew, let skipped = try await automine().first(where: { $0.transaction.hash == accepted.hash })
        else { return try await node.record(accepted) }
        try await node.withdraw(accepted)
        throw .failed("\(skipped.error)")
    }

    /// Removes pooled and parked transactions, and returns whether there were any.
    @discardableResult
    func drop(where isDropped: @Sendable (WaitingTransaction) -> Bool) async throws(RPCError) -> Bool {
        await lock()
        defer { unlock() }
        return try await node.remove(where: isDropped)
    }

    /// Changes settings that need no lock.
    func update<Value: Sendable>(_ change: @Sendable (isolated DevelopmentChain) -> Value) -> Value { change(self) }

    // MARK: State

    /// Changes an account without mining a block.
    func amend(_ account: AccountChange) async throws(RPCError) {
        await lock()
        defer { unlock() }
        try await apply(.amend([account]))
        try await automine()
    }

    /// Replaces the accounts of a dump without mining a block, and moves the clock forward to the dump's time.
    func load(_ dump: StateDump) async throws(RPCError) {
        await lock()
        defer { unlock() }
        try DevelopmentClock.check(dump.timestamp)
        try await apply(.load(dump))
        settings.clock.catchUp(with: dump.timestamp, now: Self.now)
        try await automine()
    }
}

extension RPCContext {
    var developmentChain: DevelopmentChain? { node.development as? DevelopmentChain }
}

extension Hash32 {
    static func newInstanceID() -> Hash32 { Hash32((0..<32).map { _ in UInt8.random(in: 0...255) }) ?? .zero }
}
