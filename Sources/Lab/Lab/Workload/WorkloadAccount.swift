import DequeModule
import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives

/// One simulated user: an account that always submits to the same node, like a wallet.
///
/// It submits in nonce order, and retries what is refused or unanswered. It never resends what the node has accepted,
/// unless the node reports it as dropped.
struct WorkloadAccount: Sendable {
    struct Item: Sendable {
        let order: TransactionOrder
        let transaction: PooledTransaction
        /// The fork that it was signed for.
        let fork: Fork
        /// Whether it is a fee bump of an accepted transaction. A refused fee bump isn't retried.
        var isSpeedUp: Bool = false
        /// Whether the node may have it although no response has said so.
        var isInDoubt: Bool = false
    }

    private static let maxBatch: (count: Int, bytes: Int) = (64, 1 << 20)
    private static let retrySeconds: Double = 0.5

    let key: PrivateKey
    let address: Address
    let node: Int
    private let chainID: UInt64
    /// The nonce of the next order.
    private(set) var nextNonce: UInt64 = 0
    /// The transactions that the node hasn't accepted yet.
    private var outbox: Deque<Item> = []
    /// The batch that waits for its responses.
    private var sent: [Item] = []
    /// The size of the next batch. It is 1 after a failure, so that few transactions queue behind a nonce gap, and then
    /// doubles.
    private var window: Int = maxBatch.count
    private var retryAt: Double = 0
    /// For each nonce, the latest transaction that the node has accepted and not dropped.
    private(set) var accepted: [UInt64: Item] = [:]
    /// The nonce after the highest that was ever accepted.
    private(set) var acceptedEnd: UInt64 = 0
    /// The last time at which it had an accepted transaction that wasn't mined.
    var lastWaiting: Double = -.infinity

    init(_ key: PrivateKey, node: Int, chainID: UInt64) {
        (self.key, address, self.node, self.chainID) = (key, key.publicKey.address, node, chainID)
    }

    var unsentCount: Int { outbox.count + sent.count }

    /// Signs an order with the next nonce. Returns the hash.
    mutating func place(_ order: TransactionOrder, fork: Fork) -> Hash32 {
        var order: TransactionOrder = order
        order.nonce = nextNonce
        nextNonce += 1
        outbox.append(item(order, fork: fork))
        return outbox[outbox.count - 1].transaction.hash
    }

    /// Replaces the last accepted transaction by one with higher fees, unless others wait to be sent.
    mutating func speedUp(fork: Fork) {
        guard unsentCount == 0, let last = accepted[acceptedEnd &- 1] else { return }
        outbox.append(item(last.order.bumped, fork: fork))
        outbox[0].isSpeedUp = true
    }

    /// Sends the nonce of a dropped transaction again, because later ones wait for it.
    mutating func resend(_ nonce: UInt64, fork: Fork) {
        guard let dropped = accepted.removeValue(forKey: nonce) else { return }
        outbox.insert(
            item(dropped.order.bumped, fork: fork), at: outbox.firstIndex { $0.order.nonce > nonce } ?? outbox.count)
    }

    /// Forgets transactions that are so deep in the chain that no reorganization brings them back.
    mutating func forget(before nonce: UInt64) {
        if accepted.count > 8_192 { accepted = accepted.filter { $0.key + 4_096 >= nonce } }
    }

    /// Returns the next transactions to submit; none while responses are outstanding.
    ///
    /// - Parameter isOver: whether the load has ended. After that, a transaction is sent only if the node may already
    ///   have it, or an accepted one depends on it.
    mutating func takeBatch(at now: Double, isOver: Bool, fork: Fork) -> [PooledTransaction] {
        guard sent.isEmpty, retryAt <= now else { return [] }
        let end: UInt64 =
            isOver ? max(acceptedEnd, outbox.last(where: \.isInDoubt).map { $0.order.nonce + 1 } ?? 0) : .max
        var bytes: Int = 0
        while sent.count < window, bytes < Self.maxBatch.bytes, var next = outbox.first, next.order.nonce < end {
            outbox.removeFirst()
            if next.fork != fork, !next.isInDoubt, !next.isSpeedUp { next = item(next.order, fork: fork) }
            sent.append(next)
            bytes += next.transaction.size
        }
        return sent.map(\.transaction)
    }

    /// Handles the responses to the last batch, which are nil if the node didn't respond. Returns the number of
    /// accepted transactions.
    mutating func received(_ responses: [Workload.Response]?, at now: Double) -> Int {
        var (again, count): ([Item], Int) = ([], 0)
        for (index, var item) in sent.enumerated() {
            switch responses?[index].meaning(isInDoubt: item.isInDoubt) ?? .unanswered {
            case .accepted:
                (accepted[item.order.nonce], acceptedEnd) = (item, max(acceptedEnd, item.order.nonce + 1))
                (count, lastWaiting) = (count + 1, now)
            case .unanswered:
                item.isInDoubt = true
                again.append(item)
            case .refused(let reason):
                // The node doesn't have it, because it would otherwise have responded "already known".
                item.isInDoubt = false
                if !item.isSpeedUp, reason != Workload.Response.usedNonce { again.append(item) }
            }
        }
        sent = []
        // A lower nonce may have been dropped while the batch was in flight, and the retries depend on it.
        for item in again.reversed() {
            outbox.insert(item, at: outbox.firstIndex { $0.order.nonce >= item.order.nonce } ?? outbox.count)
        }
        (window, retryAt) = again.isEmpty ? (min(Self.maxBatch.count, 2 * window), 0) : (1, now + Self.retrySeconds)
        return count
    }

    private func item(_ order: TransactionOrder, fork: Fork) -> Item {
        Item(order: order, transaction: order.signed(by: key, chainID: chainID, fork: fork), fork: fork)
    }
}
