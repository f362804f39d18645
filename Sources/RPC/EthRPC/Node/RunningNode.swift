package import StarlingBlocks
import StarlingEngines
package import StarlingEthNode
import StarlingEthRuntime
package import StarlingExecution
package import StarlingGossip
package import StarlingJSONRPC
package import StarlingNodeCore
package import StarlingNodeRecord
import StarlingPlugins
package import StarlingPrimitives
public import StarlingRuntime
import StarlingSansIO
package import StarlingStorage

/// The RPC server's access to a running `NodeService` that has a chain.
public struct RunningNode: Sendable {
    package var profile: NodeProfile
    package let chain: ChainStore
    package private(set) var development: (any DevelopmentControl)?
    package let clients = ClientActivity()
    package let service: NodeService
    private let journal: TransactionJournal?
    private let checker: SubmissionChecker
    /// Resubmits the journal's transactions; nil without a journal.
    private var restoration: Task<Void, any Error>?

    /// - Parameters:
    ///   - service: a started node.
    ///   - databaseFolder: the database directory, whose size is reported as a metric; nil if the chain is in memory.
    ///   - journal: persists submitted transactions across restarts. Its transactions are resubmitted now, and those
    ///     that the pool can't accept yet are parked (kept outside the pool, to be retried).
    /// - Throws: `NodeServiceError.notRunning`; `noSuchCapability` if the node has no chain; a `StorageError` if the
    ///   chain can't be read.
    public init(_ service: NodeService, databaseFolder: String? = nil, journal: TransactionJournal? = nil) async throws
    {
        try await self.init(service, databaseFolder: databaseFolder, restoring: journal)
        try await restoration?.value
    }

    /// Returns while the journal's transactions are still being resubmitted. Call `awaitPool` before you stop the node.
    package init(_ service: NodeService, databaseFolder: String?, restoring journal: TransactionJournal?) async throws {
        self.journal = journal
        self.service = service
        let (store, configuration) = try await service.chain { ($0.chainStore, $0.configuration) }
        chain = store
        checker = SubmissionChecker(store: store, configuration: configuration)
        var profile = NodeProfile(
            clientID: service.configuration.node.clientID, config: configuration.genesis.config,
            networkID: configuration.networkID, genesisHash: try store.canonicalHash(0) ?? .zero,
            executor: configuration.executor, isSealing: configuration.producer != nil,
            period: configuration.rules.period)
        profile.databaseFolder = databaseFolder
        profile.servesBlobs = configuration.pool.retainsBlobs
        profile.database = service.store
        profile.backfillFloor =
            configuration.sync == .headers ? .max : configuration.backfillFloor(ofGenesis: profile.genesisHash)
        profile.accounts = KnownAccounts(in: configuration.genesis)
        (profile.producer, profile.history) = (configuration.producer, configuration.history)
        let rules = configuration.rules
        profile.author = { (try? rules.author(of: $0)) ?? $0.beneficiary }
        profile.validators = {
            (try? rules.producers(after: $0, chain: $1)).map { ($0.all, $0.needed, $0.neededIfLightest ?? $0.needed) }
        }
        self.profile = profile
        guard let journal else { return }
        let reports: AsyncStream<LocalTransactionReport> = service.events(of: LocalTransactionReport.self)
        Task { [pooled] in
            for await report in reports { await journal.append(report, pooled: pooled) }
        }
        restoration = Task { [pooled] in try await journal.restore(pooled: pooled) { try await service.restore($0) } }
    }

    /// Creates the access to a development chain's node.
    package init(_ service: NodeService, developing chain: any DevelopmentControl) async throws {
        try await self.init(service)
        development = chain
    }

    private var pooled: TransactionJournal.Pooled { service.journalQuery { $0.keeps($1) } }

    /// Reads the complete pool; nil if the node isn't running.
    private func readPool<Value: Sendable>(_ body: @Sendable (EthNode) -> Value) async -> Value? {
        await awaitPool()
        return try? await service.chain(body)
    }
}

extension RunningNode: NodeAccess {
    package func snapshot() async throws(RPCError) -> NodeSnapshot {
        var snapshot: NodeSnapshot
        do throws(NodeServiceError) { snapshot = try await service.snapshot } catch { throw .internalError("\(error)") }
        if let warning = clients.forkMismatch.warning() { snapshot.chain?.forkMismatch = warning }
        return snapshot
    }

    package func awaitPool() async { _ = await restoration?.result }

    package func submit(_ transaction: PooledTransaction) async throws(RPCError) -> Hash32 {
        try await submit(all: [transaction], budget: nil)[0].get()
    }

    package func submit(
        all transactions: [PooledTransaction], budget: InlineBudget?
    ) async -> [Result<Hash32, RPCError>] {
        if let development { return await development.submit(all: transactions) }
        await awaitPool()
        do throws(JournalError) { try await journal?.checkSpace(for: transactions, pooled: pooled) } catch {
            // A transaction that the node has already may be mined, so its sender must not take it for refused.
            let kept: [Hash32: Hash32] = await pooled(transactions.map(\.hash))
            return transactions.map {
                .failure(kept[$0.hash] == $0.hash ? error.response(for: $0.hash) : error.refusal)
            }
        }
        let results: [Result<Hash32, SubmissionError>] = await addToPool(transactions, budget: budget)
        // The pool's error messages are go-ethereum's.
        var responses: [Result<Hash32, RPCError>] = results.map { $0.mapError(Self.error) }
        guard let journal else { return responses }
        // The pool is relaying them already. Only the response waits for the disk.
        do throws(JournalError) {
            try await journal.append(service.toJournal(transactions, after: results), pooled: pooled)
        } catch {
            for index in results.indices where results[index].isAcceptance {
                responses[index] = .failure(error.response(for: transactions[index].hash))
            }
        }
        return responses
    }

    private static func error(_ error: SubmissionError) -> RPCError {
        switch error {
        // Besu's error code for a sender that isn't on the allowlist.
        case .rejected(let cause) where cause == .senderNotAllowed: RPCError(code: -32007, message: "\(error)")
        case .rejected(.notExecutable(.unsupportedType(.blob))):
            .failed("\(error); on a test network, start every node with --miner.blobs")
        case .rejected, .service: .failed("\(error)")
        }
    }

    private func addToPool(
        _ transactions: [PooledTransaction], budget: InlineBudget?
    ) async -> [Result<Hash32, SubmissionError>] {
        let sender: CommandSender = CommandSender(service)
        let now: Instant = Instant(nanoseconds: NodeClock.systemTime())
        guard transactions.count == 1,
            let check = budget?.run({ _ in checker.check(transactions[0], unixTime: now.unixSeconds) })
        else { return await sender.submit(all: transactions) }
        return [await sender.submit(check)]
    }

    package func pooledTransaction(_ hash: Hash32) async -> Transaction? {
        await readPool { PoolView(of: $0).transaction(hash) } ?? nil
    }

    package func status(of hash: Hash32) async -> TransactionStatus? {
        let status: TransactionStatus? = await readPool { PoolView(of: $0).status(of: hash) } ?? nil
        return status ?? journal?.outcome(of: hash)
    }

    package func pooledBlobs(_ hashes: Set<Hash32>, version: UInt8) async -> [Hash32: ProvenBlob] {
        (try? await service.chain { $0.transactionPool.blobs(hashes, version: version) }) ?? [:]
    }

    package func minedWithSidecars() async -> [PooledTransaction] {
        await readPool { PoolView(of: $0).minedWithSidecars } ?? []
    }

    package func nextNonce(of address: Address) async -> UInt64? {
        await readPool { PoolView(of: $0).nextNonce(of: address) } ?? nil
    }

    package func pool() async -> PoolContent {
        await readPool { PoolContent(PoolView(of: $0)) } ?? PoolContent(pending: [], queued: [])
    }

    package func followChain(_ changed: @Sendable () -> Void) async {
        for await _ in service.events(of: EthNode.self, buffering: 1) { changed() }
    }

    package func readyTransactions(after count: UInt64?) async -> ReadyTransactions {
        await readPool { ReadyTransactions(of: $0, after: count) } ?? ReadyTransactions(count: count ?? 0)
    }

    package func awaitReadyTransactions(after count: UInt64) async {
        let reply: Void? = try? await service.ask(EthNode.name) { ChainCommand.awaitReady(after: count, $0) }
        // The node isn't running.
        if reply == nil { try? await Task.sleep(for: .seconds(1)) }
    }

    package func pooledTransactions(_ hashes: [Hash32]) async -> [RecoveredTransaction] {
        let found = try? await service.chain { chain in
            hashes.compactMap { hash in
                chain.transactionPool[hash].map { RecoveredTransaction($0.transaction, sender: $0.sender) }
            }
        }
        return found ?? []
    }

    package func pool(of sender: Address) async -> PoolContent {
        await readPool { PoolContent(PoolView(of: $0), of: sender) } ?? PoolContent(pending: [], queued: [])
    }

    package func candidates() async -> [Transaction] {
        await readPool { $0.candidates.map(\.transaction) } ?? []
    }

    package func badBlocks() async -> [Block] { (try? await service.chain { $0.badBlocks }) ?? [] }

    package func setHead(_ hash: Hash32) async throws(RPCError) {
        if let development { return try await development.rewind(to: hash) }
        let response: ChainResponse?
        do throws(NodeServiceError) { response = try await service.request(.setHead(hash)) } catch {
            throw .failed("\(error)")
        }
        guard case .headSet(_, let error)? = response else { throw .stopping }
        if let error { throw .failed("\(error)") }
    }

    package func trust(_ node: NodeReference, _ isTrusted: Bool) async throws(RPCError) {
        do throws(NodeServiceError) { try await service.trust(node, isTrusted) } catch { throw .failed("\(error)") }
    }

    package func readKernel<Value: Sendable>(_ body: @Sendable (NodeCore) -> Value) async throws(RPCError) -> Value {
        do throws(NodeServiceError) { return try await service.read(body) } catch { throw .failed("\(error)") }
    }

    package var traces: MessageTraces {
        get async throws(RPCError) {
            guard let traces = await service.traces else { throw .failed("the node isn't running") }
            return traces
        }
    }

    package func send(_ input: NodeInput) async throws(RPCError) {
        do throws(NodeServiceError) { try await service.send(input) } catch { throw .failed("\(error)") }
    }

    package func resumeSigning(isForced: Bool) async throws(RPCError) -> SigningStatus {
        do throws(NodeServiceError) { return try await service.requestSigning(isForced: isForced) } catch {
            throw .failed("\(error)")
        }
    }

    package func dropOnReorganization(_ hashes: [Hash32]) async throws(RPCError) {
        do throws(NodeServiceError) {
            try await service.send(ChainCommand.dropOnReorganization(hashes), to: EthNode.name)
        } catch { throw .failed("\(error)") }
    }

    package func addPeer(_ node: NodeReference) async throws(RPCError) {
        do throws(NodeServiceError) { try await service.addPeer(node) } catch { throw .failed("\(error)") }
    }

    package func removePeer(_ id: NodeID) async throws(RPCError) {
        do throws(NodeServiceError) { try await service.removeStaticPeer(id) } catch { throw .failed("\(error)") }
    }
}
