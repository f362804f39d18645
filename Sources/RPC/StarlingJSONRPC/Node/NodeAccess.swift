package import Chain
package import EthNode
package import Execution
package import Gossip
package import NodeCore
package import NodeRecord
package import Primitives
package import Storage

/// What the RPC server needs of a node. `RunningNode` is a node on sockets; tests have nodes without any.
///
/// All that the server shows of a node comes from one snapshot for each answer. Only what is too large for a snapshot
/// has a method of its own.
package protocol NodeAccess: Sendable {
    /// What doesn't change while the node runs.
    var profile: NodeProfile { get }

    /// The chain on disk. The server reads it on worker threads.
    var chain: ChainStore { get }

    /// The chain's own blocks and changes, if it is a development chain; nil for all others.
    var development: (any DevelopmentControl)? { get }

    /// What clients have asked of the node, over all servers.
    var clients: ClientActivity { get }

    /// The node at this moment, with its chain.
    func snapshot() async throws(RPCError) -> NodeSnapshot

    /// Adds a transaction to the pool, which sends it to the peers.
    ///
    /// - Throws: the pool's reason, as the client gets it.
    func submit(_ transaction: PooledTransaction) async throws(RPCError) -> Hash32

    /// Adds transactions, with the results that `submit` would have for one after the other.
    ///
    /// - Parameter budget: for checking a single transaction on the current event loop; nil to leave all checks to the node.
    func submit(all transactions: [PooledTransaction], budget: InlineBudget?) async -> [Result<Hash32, RPCError>]

    /// A pooled or parked transaction; nil if it is neither.
    func pooledTransaction(_ hash: Hash32) async -> Transaction?

    /// The status of a transaction that isn't in the chain; nil if it is unknown.
    func status(of hash: Hash32) async -> TransactionStatus?

    /// Blobs of transactions in the pool, by versioned hash. The version is that of their sidecars.
    func pooledBlobs(_ hashes: Set<Hash32>, version: UInt8) async -> [Hash32: ProvenBlob]

    /// The recently mined blob transactions whose sidecars the node has.
    func minedWithSidecars() async -> [PooledTransaction]

    /// The nonce after the account's last executable transaction, pooled or parked; nil if the node has none of the account.
    func nextNonce(of address: Address) async -> UInt64?

    /// The transactions in the pool, at most `limit` executable and `limit` queued ones.
    func pool(limit: Int) async -> PoolContent

    /// Calls `changed` when the chain may have a new head, and when a download begins or ends, until the task is cancelled or the
    /// node stops. One call stands for any number of changes.
    func followChain(_ changed: @Sendable () -> Void) async

    /// The transactions that have become executable after the first `count` ones since the node's start; none if it is nil.
    func readyTransactions(after count: UInt64?) async -> ReadyTransactions

    /// The transactions with these hashes that are in the pool, in this order.
    func pooledTransactions(_ hashes: [Hash32]) async -> [RecoveredTransaction]

    /// The transactions of one account in the pool.
    func pool(of sender: Address) async -> PoolContent

    /// The pool's transactions for the next block, the best first.
    func candidates() async -> [Transaction]

    /// The newest blocks that were refused because they break the rules; the newest is last.
    func badBlocks() async -> [Block]

    /// Makes a stored block the head of the chain (debug_setHead).
    func setHead(_ hash: Hash32) async throws(RPCError)

    /// Keeps a connection to a node (admin_addPeer).
    func addPeer(_ node: NodeReference) async throws(RPCError)

    /// Ends the connection to a node, and no longer keeps one (admin_removePeer).
    func removePeer(_ id: NodeID) async throws(RPCError)

    /// Begins or ceases to trust a node, which may connect then even if all slots are taken (admin_addTrustedPeer).
    func trust(_ node: NodeReference, _ isTrusted: Bool) async throws(RPCError)

    /// Reads a part of the kernel that snapshots omit.
    func readKernel<Value: Sendable>(_ body: @Sendable (NodeCore) -> Value) async throws(RPCError) -> Value

    func send(_ command: KernelCommand) async throws(RPCError)
}

// For nodes of tests, whose pool is small, and which have neither peers nor other blocks.
extension NodeAccess {
    package func candidates() async -> [Transaction] { await pool(limit: .max).pending.flatMap(\.transactions) }
    package func minedWithSidecars() async -> [PooledTransaction] { [] }

    package func badBlocks() async -> [Block] { [] }
    package func status(of hash: Hash32) async -> TransactionStatus? { nil }
    package func setHead(_ hash: Hash32) async throws(RPCError) { throw .failed("this chain can't be rewound") }
    package func trust(_ node: NodeReference, _ isTrusted: Bool) async throws(RPCError) {
        throw .failed("this node has no peers")
    }

    package func readKernel<Value: Sendable>(_ body: @Sendable (NodeCore) -> Value) async throws(RPCError) -> Value {
        throw .failed("this node has no peers")
    }

    package func send(_ command: KernelCommand) async throws(RPCError) { throw .failed("this node has no peers") }

    package func followChain(_ changed: @Sendable () -> Void) async {}
    package func readyTransactions(after count: UInt64?) async -> ReadyTransactions { ReadyTransactions(count: 0) }
    package func pooledTransactions(_ hashes: [Hash32]) async -> [RecoveredTransaction] { [] }

    package func pool(of sender: Address) async -> PoolContent {
        let all = await pool(limit: .max)
        return PoolContent(
            pending: all.pending.filter { $0.sender == sender }, queued: all.queued.filter { $0.sender == sender })
    }
}

extension NodeAccess {
    package var development: (any DevelopmentControl)? { nil }
    package var clients: ClientActivity { ClientActivity() }

    package func submit(
        all transactions: [PooledTransaction], budget: InlineBudget?
    ) async -> [Result<Hash32, RPCError>] {
        await submit(each: transactions)
    }

    /// Submits one transaction after the other.
    package func submit(each transactions: [PooledTransaction]) async -> [Result<Hash32, RPCError>] {
        var results: [Result<Hash32, RPCError>] = []
        for transaction in transactions {
            do throws(RPCError) { results.append(.success(try await submit(transaction))) } catch {
                results.append(.failure(error))
            }
        }
        return results
    }
}
