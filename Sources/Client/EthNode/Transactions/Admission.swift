import Chain
import Consensus
import DevP2P
import EthWire
import Gossip
import Primitives
import SansIO

/// The queue of transactions that wait for their check. Batches are checked one after the other on a worker thread,
/// because this recovers signatures and reads accounts.
///
/// Each peer has a share, and peers are served round-robin, so a flood of invalid transactions doesn't displace those
/// of other peers. The node's own transactions come first, and fill at most half of a batch while peers wait.
struct Admission: Sendable {
    enum Origin: Sendable {
        case peer(Peer)
        /// The node's own user, who waits for a reply, and the place among the transactions that came together.
        case user(ticket: UInt64, index: Int = 0)
        /// A local transaction from before a restart, with the same reply.
        case journal(ticket: UInt64, index: Int)
        /// The transaction was in a block that left the canonical chain.
        case reorganization
        /// The transaction was relayed unchecked, and its sender's account is known now.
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
        /// Nil for the account that has signed it.
        var sender: Address?
        var origin: Origin
        /// The result of verifying its blobs. A batch is checked again after each new head, and would never finish if that
        /// took longer than a block interval.
        var blobCheck: Result<PooledTransaction, PoolError>?

        init(transaction: PooledTransaction, sender: Address? = nil, origin: Origin) {
            self.transaction = transaction
            self.sender = sender
            self.origin = origin
        }

        init(transaction: Transaction, origin: Origin) {
            self.init(transaction: PooledTransaction(transaction), origin: origin)
        }

        /// The time that its check takes, in that of an ordinary transaction. A verifier needs some milliseconds for a blob.
        var weight: Int { 1 + 32 * (transaction.sidecar?.blobs.count ?? 0) }
    }

    private enum Local: Hashable { case user, reorganization }

    private enum Remote: Hashable {
        case peer(ConnectionID)
        /// Peers that have disconnected share one share.
        case departed
    }

    /// The batch size of go-ethereum.
    static let batchSize = 128
    /// A share has room for the largest message.
    private static let remoteLimits = ShareLimits(
        count: EthLimits.maxTransactions, bytes: EthLimits.maxMessageBytes, totalCount: 65_536, totalBytes: 64 << 20)
    private static let userCount = 16_384
    /// There is room for all that an import gives back.
    private static let localLimits = ShareLimits(
        count: ImportOutcome.maxDroppedTransactions, bytes: 32 << 20,
        totalCount: ImportOutcome.maxDroppedTransactions + userCount, totalBytes: 64 << 20)

    private var local = SharedQueue<Local, Entry>(localLimits)
    private var remote = SharedQueue<Remote, Entry>(remoteLimits)
    private(set) var isUnderway = false
    /// Whether the batch that is being checked may have transactions of blocks that have left the chain.
    private var isReturning = false

    /// Whether transactions of blocks that have left the chain may still be on their way back to the pool.
    var hasReturns: Bool { local.hasElements(of: .reorganization) || isReturning }

    /// Appends a transaction. Returns false if the share of its origin is full.
    mutating func enqueue(_ entry: Entry) -> Bool {
        let bytes = entry.transaction.size
        return switch entry.origin {
        case .user, .journal: local.count(of: .user) < Self.userCount && local.append(entry, bytes: bytes, of: .user)
        case .reorganization, .unchecked: local.append(entry, bytes: bytes, of: .reorganization)
        case .peer(let peer): remote.append(entry, bytes: bytes, of: .peer(peer.connection))
        }
    }

    /// Whether the user's transactions may be appended together. Batches fill at most half of the share, so that they never cause
    /// the refusal of a single transaction.
    func hasRoom(forBatch batch: [PooledTransaction]) -> Bool {
        local.count + batch.count <= Self.userCount / 2
            && batch.reduce(local.bytes) { $0 + $1.size } <= Self.localLimits.bytes / 2
    }

    /// Called when a peer leaves. Its transactions move to the common share of disconnected peers.
    ///
    /// - Returns: the transactions for which that share has no room.
    mutating func peerLeft(_ peer: Peer) -> [Entry] {
        remote.removeAll(of: .peer(peer.connection)).filter {
            !remote.append($0, bytes: $0.transaction.size, of: .departed)
        }
    }

    /// The next batch; nil if one is being checked, or if there is none.
    mutating func begin() -> [Entry]? {
        guard !isUnderway, !local.isEmpty || !remote.isEmpty else { return nil }
        (isUnderway, isReturning) = (true, local.hasElements(of: .reorganization))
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

    mutating func finish() { (isUnderway, isReturning) = (false, false) }
}
