package import StarlingBlocks
package import StarlingEthNode
package import StarlingExecution
package import StarlingGossip
package import StarlingNodeCore
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingRuntime
package import StarlingStorage

/// The RPC server's interface to a node. `RunningNode` implements it for a real node; tests use nodes without sockets.
///
/// Each response takes the node's status from a single snapshot. Only data that is too large for a snapshot has its own
/// method.
package protocol NodeAccess: Sendable {
    /// The properties that don't change while the node runs.
    var profile: NodeProfile { get }

    /// The chain on disk. The server reads it on worker threads.
    var chain: ChainStore { get }

    /// The controls of a development chain; nil for all other chains.
    var development: (any DevelopmentControl)? { get }

    /// The call statistics of all of the node's servers.
    var clients: ClientActivity { get }

    /// Returns a snapshot of the node and its chain.
    func snapshot() async throws(RPCError) -> NodeSnapshot

    /// Returns once the pool has the local transactions from before a restart. The methods below that use the pool wait for this
    /// too, except `pooledBlobs`, because a consensus client can't wait.
    func awaitPool() async

    /// Adds a transaction to the pool, which sends it to the peers.
    ///
    /// - Throws: the pool's reason for rejecting it, as an error for the client.
    func submit(_ transaction: PooledTransaction) async throws(RPCError) -> Hash32

    /// Adds several transactions, with the same results as calling `submit` for each in order.
    ///
    /// - Parameter budget: allows a single transaction to be validated on the current event loop; nil to leave all
    ///   validation to the node.
    func submit(all transactions: [PooledTransaction], budget: InlineBudget?) async -> [Result<Hash32, RPCError>]

    /// Returns a transaction that is in the pool or parked (see `PoolContent.parked`); nil otherwise.
    func pooledTransaction(_ hash: Hash32) async -> Transaction?

    /// The status of a transaction that isn't in the chain; nil if it is unknown.
    func status(of hash: Hash32) async -> TransactionStatus?

    /// Returns blobs of pooled transactions by versioned hash. `version` is the sidecar format version.
    func pooledBlobs(_ hashes: Set<Hash32>, version: UInt8) async -> [Hash32: ProvenBlob]

    /// The recently mined blob transactions whose sidecars the node has.
    func minedWithSidecars() async -> [PooledTransaction]

    /// Returns the nonce after the account's last executable transaction, pooled or parked; nil if there is none.
    func nextNonce(of address: Address) async -> UInt64?

    /// All transactions in the pool.
    func pool() async -> PoolContent

    /// Calls `changed` when the chain may have a new head, and when a sync starts or ends.
    ///
    /// Several changes may be coalesced into one call. Returns when the task is cancelled or the node stops.
    func followChain(_ changed: @Sendable () -> Void) async

    /// Returns the transactions that have become executable, skipping the first `count` since the node's start.
    ///
    /// If `count` is nil, the result has only the current count.
    func readyTransactions(after count: UInt64?) async -> ReadyTransactions

    /// Waits until more than `count` transactions may have become executable.
    func awaitReadyTransactions(after count: UInt64) async

    /// The transactions with these hashes that are in the pool, in this order.
    func pooledTransactions(_ hashes: [Hash32]) async -> [RecoveredTransaction]

    /// The transactions of one account in the pool.
    func pool(of sender: Address) async -> PoolContent

    /// The pool's transactions for the next block, the best first.
    func candidates() async -> [Transaction]

    /// The most recent blocks that were rejected as invalid, oldest first.
    func badBlocks() async -> [Block]

    /// Makes a stored block the head of the chain (debug_setHead).
    func setHead(_ hash: Hash32) async throws(RPCError)

    /// Adds a static peer (admin_addPeer).
    func addPeer(_ node: NodeReference) async throws(RPCError)

    /// Disconnects a peer, and removes it from the static peers (admin_removePeer).
    func removePeer(_ id: NodeID) async throws(RPCError)

    /// Adds or removes a trusted peer, which may connect even if all slots are taken (admin_addTrustedPeer).
    func trust(_ node: NodeReference, _ isTrusted: Bool) async throws(RPCError)

    /// Runs `body` on the `NodeCore`, to read state that snapshots omit.
    func readKernel<Value: Sendable>(_ body: @Sendable (NodeCore) -> Value) async throws(RPCError) -> Value

    func send(_ input: NodeInput) async throws(RPCError)

    /// The node's message traces (admin_startTrace).
    var traces: MessageTraces { get async throws(RPCError) }

    /// Asks a waiting validator to sign again (admin_resumeSigning).
    func resumeSigning(isForced: Bool) async throws(RPCError) -> SigningStatus

    /// Sets the mined transactions that don't return to the pool if their blocks leave the chain.
    func dropOnReorganization(_ hashes: [Hash32]) async throws(RPCError)
}
