import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingGossip
import StarlingPrimitives

/// The queue of transactions that await validation for the pool. Batches are validated one at a time on a worker
/// thread, because validation recovers senders and reads accounts.
///
/// Each peer has a share, and peers are served round-robin, so a flood of invalid transactions doesn't displace those
/// of other peers. Local transactions come first, and fill at most half of a batch while peers wait.
struct Admission: Sendable {
    enum Origin: Sendable {
        case peer(Peer)
        /// A local submission that awaits a reply, and the transaction's index in it.
        case user(ticket: UInt64, index: Int = 0)
        /// A local transaction that was restored from the journal after a restart. It gets a reply like `user`.
        case journal(ticket: UInt64, index: Int)
        /// The transaction was in a block that left the canonical chain.
        case reorganization
        /// The transaction was relayed without a nonce or balance check, and its sender's account is known now.
        case unchecked

        var peer: Peer? { if case .peer(let peer) = self { peer } else { nil } }

        var isJournal: Bool { if case .journal = self { true } else { false } }

        var isUser: Bool {
            switch self {
            case .user, .journal: true
            case .peer, .reorganization, .unchecked: false
            }
        }

        /// Whether the node hasn't accepted the transaction before.
        var isNew: Bool {
            switch self {
            case .peer, .user: true
            case .journal, .reorganization, .unchecked: false
            }
        }
    }

    struct Entry: Sendable {
        let transaction: PooledTransaction
        /// Nil if the sender must be recovered from the signature.
        var sender: Address?
        var origin: Origin
        /// The cached result of blob verification. A batch is validated again after each new head, so without the cache
        /// it would never finish if verification took longer than a block interval.
        var blobCheck: Result<PooledTransaction, PoolError>?
        /// As `TransactionGossip.cellParts`.
        var cellParts: [CellMask]?

        /// The cost of validation, relative to an ordinary transaction. Verifying a blob takes a few milliseconds.
        var weight: Int { 1 + 32 * (transaction.sidecar?.blobs.count ?? 0) }
    }

    /// The shares of the local queue. `reorganization` also holds the transactions with origin `unchecked`.
    private enum Local: Hashable { case user, reorganization }

    private enum Remote: Hashable {
        case peer(ConnectionID)
        /// The common share of all disconnected peers.
        case departed
    }

    /// The batch size of go-ethereum.
    static let batchSize = 128
    /// A share can hold the largest message.
    private static let remoteLimits = ShareLimits(
        count: EthLimits.maxTransactions, bytes: EthLimits.maxMessageBytes, totalCount: 65_536, totalBytes: 64 << 20)
    private static let userCount = 16_384
    /// A share can hold all transactions that one reorganization reinjects.
    private static let localLimits = ShareLimits(
        count: ImportOutcome.maxDroppedTransactions, bytes: 32 << 20,
        totalCount: ImportOutcome.maxDroppedTransactions + userCount, totalBytes: 64 << 20)

    private var local = SharedQueue<Local, Entry>(localLimits)
    private var remote = SharedQueue<Remote, Entry>(remoteLimits)
    private(set) var isRunning = false
    /// Whether the running batch may contain transactions of abandoned blocks.
    private var isReinjecting = false

    /// Whether transactions of abandoned blocks may still await reinjection into the pool.
    var hasReinjections: Bool { local.hasElements(of: .reorganization) || isReinjecting }

    /// Appends a transaction. Returns false if the share of its origin is full.
    mutating func enqueue(_ entry: Entry) -> Bool {
        let bytes = entry.transaction.size
        return switch entry.origin {
        case .user, .journal: local.count(of: .user) < Self.userCount && local.append(entry, bytes: bytes, of: .user)
        case .reorganization, .unchecked: local.append(entry, bytes: bytes, of: .reorganization)
        case .peer(let peer): remote.append(entry, bytes: bytes, of: .peer(peer.connection))
        }
    }

    /// Whether a local batch fits. Batches fill at most half of the share, so that they never cause the rejection of a
    /// single transaction.
    func hasCapacity(forBatch batch: [PooledTransaction]) -> Bool {
        local.count + batch.count <= Self.userCount / 2
            && batch.reduce(local.bytes) { $0 + $1.size } <= Self.localLimits.bytes / 2
    }

    /// Called when a peer leaves. Its transactions move to the common share of disconnected peers.
    ///
    /// - Returns: the transactions that don't fit into that share.
    mutating func peerLeft(_ peer: Peer) -> [Entry] {
        remote.removeAll(of: .peer(peer.connection)).filter {
            !remote.append($0, bytes: $0.transaction.size, of: .departed)
        }
    }

    /// Starts and returns the next batch; nil if one is being validated, or if the queue is empty.
    mutating func begin() -> [Entry]? {
        guard !isRunning, !local.isEmpty || !remote.isEmpty else { return nil }
        (isRunning, isReinjecting) = (true, local.hasElements(of: .reorganization))
        var batch: [Entry] = []
        var weight = 0
        func add(_ entry: Entry) {
            batch.append(entry)
            weight += entry.weight
        }
        while weight < Self.batchSize / 2, let entry = local.popFirst() { add(entry) }
        while weight < Self.batchSize, let entry = remote.popFirst() ?? local.popFirst() { add(entry) }
        return batch
    }

    mutating func finish() { (isRunning, isReinjecting) = (false, false) }
}
