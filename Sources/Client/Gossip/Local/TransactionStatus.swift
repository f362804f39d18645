package import StarlingBlocks
package import StarlingPrimitives

/// The status of a transaction.
package enum TransactionStatus: Hashable, Sendable {
    /// In the pool and executable. The reason says why it isn't expected in the next blocks, if that is known.
    case pending(reason: String?)
    /// In the pool, but not executable yet.
    case queued(reason: String)
    /// A local transaction that waits outside the pool.
    case parked(reason: String)
    case mined(block: UInt64)
    /// Another transaction has its nonce. The hash is nil if the node hasn't seen that transaction.
    case replaced(by: Hash32?)
    /// The node has discarded it, and won't try again.
    case dropped(reason: String)

    /// Whether it rules out that the transaction is in a block whose body the node lacks.
    package var isUnmined: Bool {
        switch self {
        case .pending, .queued, .parked, .replaced(by: .some): true
        case .mined, .replaced(by: nil), .dropped: false
        }
    }

    /// The name in JSON-RPC and in the journal.
    package var name: String {
        switch self {
        case .pending: "pending"
        case .queued: "queued"
        case .parked: "parked"
        case .mined: "mined"
        case .replaced: "replaced"
        case .dropped: "dropped"
        }
    }

    package var reason: String? {
        switch self {
        case .pending(let reason): reason
        case .queued(let reason), .parked(let reason), .dropped(let reason): reason
        case .mined, .replaced: nil
        }
    }
}

/// The changes to local transactions that must be written to the log and the journal.
package struct LocalTransactionReport: Sendable {
    /// A transaction that was replaced or dropped.
    package struct Outcome: Sendable {
        package let hash: Hash32
        package let nonce: UInt64
        /// Nil if its signature is invalid.
        package let sender: Address?
        package let status: TransactionStatus
    }

    package var outcomes: [Outcome] = []
    /// Transactions that were mined or pooled again after they had been reported as replaced or dropped.
    package var revived: [PooledTransaction] = []

    package var isEmpty: Bool { outcomes.isEmpty && revived.isEmpty }
}

/// The final statuses of the latest replaced and dropped transactions.
package struct OutcomeHistory: Sendable {
    package static let capacity: Int = 65_536

    private var outcomes: [Hash32: (status: TransactionStatus, sequence: UInt64)] = [:]
    private var sequence: UInt64 = 0

    package init() {}

    package var isEmpty: Bool { outcomes.isEmpty }

    /// All outcomes, oldest first.
    package var all: [(hash: Hash32, status: TransactionStatus)] {
        outcomes.sorted { $0.value.sequence < $1.value.sequence }.map { ($0.key, $0.value.status) }
    }

    /// - Complexity: O(1) amortized.
    package subscript(_ hash: Hash32) -> TransactionStatus? {
        get { outcomes[hash]?.status }
        set {
            guard let newValue else { return _ = outcomes.removeValue(forKey: hash) }
            sequence += 1
            outcomes[hash] = (newValue, sequence)
            guard outcomes.count > Self.capacity + Self.capacity / 4 else { return }
            let oldest: UInt64 = sequence - UInt64(Self.capacity)
            outcomes = outcomes.filter { $0.value.sequence > oldest }
        }
    }
}

extension SenderQueue {
    /// The status of one of the sender's transactions.
    func status(of entry: PoolEntry, at head: PoolHead) -> TransactionStatus {
        guard entry.nonce < nextNonce else {
            let obstacle: Obstacle? = self[nonce: nextNonce].flatMap {
                TransactionSummary($0.pooled).obstacle(at: head, balance: account.balance &- readyCost)
            }
            guard let obstacle else { return .queued(reason: "\(Obstacle.nonceGap(missing: nextNonce))") }
            return .queued(reason: obstacle.explanation(at: nextNonce, for: entry.nonce))
        }
        for earlier in ready where earlier.nonce <= entry.nonce {
            let obstacle = TransactionSummary(earlier.pooled).obstacle(at: head, balance: .max)
            guard let obstacle = obstacle ?? head.obstacle(for: earlier.pooled.sidecar) else { continue }
            return .pending(reason: obstacle.explanation(at: earlier.nonce, for: entry.nonce))
        }
        return .pending(reason: nil)
    }
}

extension Obstacle {
    /// Describes why the transaction with the nonce `waiting` is held up by this obstacle at `nonce`.
    func explanation(at nonce: UInt64, for waiting: UInt64) -> String {
        if case .nonceGap = self { return description }
        return nonce == waiting ? description : "waits for the sender's nonce \(nonce): \(self)"
    }
}
