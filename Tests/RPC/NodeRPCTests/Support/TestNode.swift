import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingNodeRPC
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import StarlingSync
import StarlingTestChains
import Synchronization
import Testing

@testable import StarlingEthNode
@testable import StarlingGossip
@testable import StarlingJSONRPC
@testable import StarlingNodeCore

/// A node without a network: a real chain, executor and pool, sealed by hand.
final class TestNode: TestNodeAccess {
    let profile: NodeProfile
    let chain: ChainStore
    let clients = ClientActivity()
    let genesis: Genesis
    private let rules: CliqueRules
    /// Executes the node's blocks. Most executors of calls know none.
    private let sealer: any BlockExecutor
    private let state: Mutex<State>

    struct State: Sendable {
        var pool: TransactionPool
        var now: Instant
        var random = NodeRandom(seed: 1)
        var head: ChainHead
        /// What a snapshot shows beside the chain's head, the pool and the number of peers.
        var node: NodeSnapshot
        var chain: ChainSnapshot
        var sync: DownloadProgress?
        var added: [NodeReference] = []
        var removed: [NodeID] = []
        /// All transactions that have entered the pool.
        var ready: [Hash32] = []
        var followers: [AsyncStream<Void>.Continuation] = []
        var trusted: Set<NodeID> = []

        var snapshot: NodeSnapshot {
            var snapshot = node
            snapshot.status = NodeStatus(
                peerCount: node.peers.count, startedAt: node.status.startedAt, record: node.status.record)
            var chain = chain
            chain.status = ChainStatus(
                head: head, pendingCount: pool.readyCount, queuedCount: pool.queuedCount, sync: sync)
            snapshot.chain = chain
            return snapshot
        }

        /// Adds a connected peer.
        mutating func add(_ peer: PeerStatus, _ status: ChainPeerStatus? = nil, local: Endpoint? = nil) {
            node.peers.append(peer)
            chain.peers[peer.peer.connection] = status
            node.sockets.localEndpoints[peer.peer.connection] = local
        }
    }

    static let key = DevAccounts.nodeKey(0)

    /// The node's record, as others get it.
    static func record(udpPort: UInt16 = 30304) throws -> NodeRecord {
        var draft = NodeRecordDraft()
        draft.setAddress(.loopback)
        draft.set(NodeRecord.Key.tcp, integer: 30303)
        draft.set(NodeRecord.Key.udp, integer: udpPort == 0 ? nil : UInt64(udpPort))
        return try draft.signed(seq: 1, by: key)
    }

    /// - Parameter change: what differs from the devnet's genesis. On the EVM, `fork` overrides its forks.
    init(
        store: any KeyValueStore = MemoryStore(), executor: (any BlockExecutor)? = TestFork.executor,
        author: Address? = nil, fork: Fork? = TestFork.selected, backfillFloor: UInt64 = 0, history: UInt64? = nil,
        _ change: (inout Genesis) -> Void = { _ in }
    ) throws {
        var genesis = Genesis.devnet(timestamp: 1_700_000_000)
        change(&genesis)
        if let fork, executor is EVMExecutor { genesis.begin(with: fork) }
        self.genesis = genesis
        chain = ChainStore(store)
        let first = try GenesisState.commit(genesis, into: chain)
        rules = try #require(CliqueRules(chainConfig: genesis.config))
        sealer = executor is EVMExecutor ? EVMExecutor() : TransferExecutor()
        let start = Instant(unixSeconds: genesis.timestamp)
        var profile = NodeProfile(
            clientID: "starling/test", config: genesis.config, networkID: 4242, genesisHash: first.hash,
            executor: executor, isSealing: true, period: genesis.config.clique?.period)
        if let author { profile.author = { _ in author } }
        profile.backfillFloor = backfillFloor
        profile.history = history
        self.profile = profile
        let poolHead = PoolHead(after: first.header, config: genesis.config, nextTime: genesis.timestamp + 2)
        let head = try #require(try chain.head())
        let status = NodeStatus(peerCount: 0, startedAt: start, record: try Self.record())
        var node = NodeSnapshot(status, takenAt: start, unixTime: start)
        node.sockets.listening = Endpoint(ip: .unspecified, port: 30303)
        var snapshot = ChainSnapshot(status: ChainStatus(head: head, pendingCount: 0, queuedCount: 0, sync: nil))
        snapshot.stallFacts.period = genesis.config.clique?.period
        snapshot.stallFacts.sealer = DevAccounts.signerKey(0).publicKey.address
        state = Mutex(
            State(
                pool: TransactionPool(head: poolHead), now: start, head: head, node: node,
                chain: snapshot))
    }

    /// Seals a block of what is in the pool, and imports it.
    @discardableResult
    func seal() throws -> ChainHead {
        defer { chainChanged() }
        return try state.withLock { state in
            let head = try #require(try chain.head())
            let key = DevAccounts.signerKey(0)
            state.now = Instant(unixSeconds: head.timestamp + 2)
            let plan = try #require(
                try rules.plan(
                    after: head, chain: chain, signer: key.publicKey.address, vanity: [], now: state.now,
                    random: &state.random))
            let builder = BlockBuilder(
                chain: chain, config: genesis.config, executor: sealer)
            let best = state.pool.best(baseFee: state.pool.head.baseFee).map {
                RecoveredTransaction($0.transaction, sender: $0.sender)
            }
            let built = try builder.build(on: head, transactions: best, plan: plan, key: key)
            let importer = ChainImporter(
                chain: chain, config: genesis.config, rules: rules, executor: sealer)
            let outcome = importer.importBlocks([built.block], now: state.now)
            #expect(outcome.failure == nil)
            let newHead = try #require(outcome.newHead)
            // A new pool with what is left: how the pool follows the chain is its own test's business.
            let left = state.pool.senders.flatMap { sender in
                let all = state.pool.transactions(of: sender)
                return (all.ready + all.queued).filter { !built.block.transactions.contains($0.transaction) }
            }
            let time = newHead.timestamp + 2
            state.pool = TransactionPool(
                head: PoolHead(after: newHead.header, config: genesis.config, nextTime: time))
            for transaction in left { try add(transaction.transaction, &state) }
            state.head = newHead
            var arrival = BlockArrival(hash: newHead.hash, number: newHead.number)
            arrival.received = state.now + .microseconds(1_234_567)
            state.chain.arrivals.append(arrival)
            return newHead
        }
    }

    private func add(_ transaction: Transaction, _ state: inout State) throws {
        try state.pool.check(transaction)
        let sender = try transaction.sender()
        let head = try #require(try chain.head())
        // As in `AdmissionJob`: from Amsterdam on, the intrinsic gas depends on the sender.
        do throws(ChainError) {
            if let fork = TestFork.selected, sealer is EVMExecutor {
                try transaction.check(at: fork, chainID: genesis.config.chainID, sender: sender)
            }
        } catch {
            throw PoolError.invalid(error)
        }
        var world = try WorldState(after: head.hash, in: chain)
        let recovered = RecoveredTransaction(transaction, sender: sender)
        do throws(ExecutionError) {
            try sealer.check(
                recovered, on: &world, in: BlockContext(head.header, author: .zero), config: genesis.config)
        } catch .nonceTooLow, .insufficientFunds {
            // The pool has its own words for these.
        } catch {
            throw PoolError.notExecutable(error)
        }
        let account = try world.account(sender) ?? Account()
        _ = try state.pool.add(
            PoolCandidate(
                PooledTransaction(transaction), sender: sender,
                account: PoolAccount(nonce: account.nonce, balance: account.balance)), now: state.now)
    }

    /// Changes what the node is asked for.
    func change(_ body: (inout State) -> Void) { state.withLock { body(&$0) } }

    func look<Value: Sendable>(_ body: (State) -> Value) -> Value { state.withLock { body($0) } }

    // MARK: NodeAccess

    func snapshot() async throws(RPCError) -> NodeSnapshot { look { $0.snapshot } }

    func submit(_ transaction: PooledTransaction) async throws(RPCError) -> Hash32 {
        let failure: String? = state.withLock { state in
            do {
                try add(transaction.transaction, &state)
                state.ready.append(transaction.hash)
                return nil
            } catch {
                return "\(error)"
            }
        }
        if let failure { throw RPCError(code: -32000, message: failure) }
        return transaction.hash
    }

    func pooledTransaction(_ hash: Hash32) async -> Transaction? { look { $0.pool[hash]?.transaction } }
    func dropOnReorganization(_ hashes: [Hash32]) async throws(RPCError) { throw .failed("this node has no pool") }

    func pooledBlobs(_ hashes: Set<Hash32>, version: UInt8) async -> [Hash32: ProvenBlob] {
        look { $0.pool.blobs(hashes, version: version) }
    }

    func nextNonce(of address: Address) async -> UInt64? { look { $0.pool.nextNonce(of: address) } }

    func status(of hash: Hash32) async -> TransactionStatus? {
        look { $0.pool[hash] == nil ? nil : .pending(reason: nil) }
    }

    func pool() async -> PoolContent {
        look { state in
            var content = PoolContent(pending: [], queued: [])
            for sender in state.pool.senders {
                let (ready, queued) = state.pool.transactions(of: sender)
                if !ready.isEmpty {
                    content.pending.append(.init(sender: sender, transactions: ready.map(\.transaction)))
                }
                if !queued.isEmpty {
                    content.queued.append(.init(sender: sender, transactions: queued.map(\.transaction)))
                }
            }
            return content
        }
    }

    /// Tells those who follow the chain to look at it.
    func chainChanged() {
        for follower in look(\.followers) { follower.yield() }
    }

    func followChain(_ changed: @Sendable () -> Void) async {
        let (changes, follower) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        change { $0.followers.append(follower) }
        for await _ in changes { changed() }
    }

    func readyTransactions(after count: UInt64?) async -> ReadyTransactions {
        look { state in
            let known = min(state.ready.count, Int(clamping: count ?? .max))
            return ReadyTransactions(count: UInt64(state.ready.count), hashes: Array(state.ready[known...]))
        }
    }

    func pooledTransactions(_ hashes: [Hash32]) async -> [RecoveredTransaction] {
        look { state in
            hashes.compactMap { hash in
                state.pool[hash].map { RecoveredTransaction($0.transaction, sender: $0.sender) }
            }
        }
    }

    func addPeer(_ node: NodeReference) async throws(RPCError) { change { $0.added.append(node) } }

    func removePeer(_ id: NodeID) async throws(RPCError) { change { $0.removed.append(id) } }

    func trust(_ node: NodeReference, _ isTrusted: Bool) async throws(RPCError) {
        let id: NodeID = node.publicKey.nodeID
        change { if isTrusted { $0.trusted.insert(id) } else { $0.trusted.remove(id) } }
    }

    func setHead(_ hash: Hash32) async throws(RPCError) {
        let importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: sealer)
        let outcome = importer.setHead(hash, now: look { $0.now })
        guard let head = outcome.newHead else { throw RPCError(code: -32000, message: "\(outcome)") }
        change { $0.head = head }
    }
}
