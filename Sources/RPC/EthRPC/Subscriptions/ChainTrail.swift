package import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// A cursor that follows the canonical chain block by block. After a reorganization or a rewind it first returns to the common
/// ancestor, so it misses no block and repeats none.
package struct ChainTrail: Hashable, Sendable {
    package enum Step: Sendable {
        /// The block has joined the canonical chain.
        case joined(Header)
        /// The block has left the canonical chain.
        case left(Header)
    }

    /// The result of moving the cursor.
    enum Move {
        case step(Step)
        /// A rewind of a development chain has removed a block with logs.
        case removed(RewindLog.RemovedBlock)
        /// A rewind has removed logs that are no longer known. The cursor has moved to the last block that stays.
        case lostLogs
        case atHead
        /// A rewind is changing the database, so the cursor can't move yet.
        case blocked
        /// The cursor can't follow the chain for this reason, and has jumped to the head.
        case gap(String)
    }

    static let lostLogsReason: String = "a rewind has removed more logs than the node keeps"
    /// The lag in blocks that ends a subscription. Without it, a whole sync would be reported block by block.
    private static let maxDistance: UInt64 = 10_000

    /// The cursor's position: the last block that the subscriber knows.
    private var number: UInt64
    private var hash: Hash32
    /// The number of rewinds in the `RewindLog` that the cursor has followed.
    private var followedRewinds: Int

    /// Creates a cursor at the head.
    ///
    /// - Parameter rewinds: nil unless it is a development chain.
    init(atHeadOf chain: ChainReader, _ rewinds: RewindLog?) throws(RPCError) {
        while true {
            let count: Int = rewinds?.count ?? 0
            if case .wait? = rewinds?.next(after: count), case .follow(let last, _)? = rewinds?.next(after: count - 1) {
                (number, hash, followedRewinds) = (last.ancestor.number, last.ancestor.hash, count)
                return
            }
            let read: Result<ChainHead, RPCError> = Result { () throws(RPCError) in try chain.head() }
            guard rewinds?.count ?? 0 == count else { continue }
            let head: ChainHead = try read.get()
            (number, hash, followedRewinds) = (head.number, head.hash, count)
            return
        }
    }

    /// Moves by one block. The cursor may also have moved if the result is `atHead` or `blocked`.
    mutating func move(_ store: ChainStore, _ rewinds: RewindLog?) throws(StorageError) -> Move {
        while true {
            switch rewinds?.next(after: followedRewinds) ?? .nothing {
            case .wait: return .blocked
            case .follow(let rewind, let index):
                followedRewinds = index
                let hasLostLogs = number > rewind.lastComplete
                if !hasLostLogs, let removed = rewind.lastRemoved(upTo: number) {
                    (number, hash) = (removed.block.number - 1, removed.block.header.parentHash)
                    return .removed(removed)
                }
                if number > rewind.ancestor.number { (number, hash) = (rewind.ancestor.number, rewind.ancestor.hash) }
                followedRewinds += 1
                if hasLostLogs { return .lostLogs }
            case .nothing:
                var moved: ChainTrail = self
                let step: Result<Move, StorageError> = Result { () throws(StorageError) in try moved.advance(store) }
                // Discard the read and retry if a rewind has begun in the meantime.
                guard rewinds?.count ?? 0 == followedRewinds else { continue }
                self = moved
                return try step.get()
            }
        }
    }

    /// Goes to the next block.
    private mutating func advance(_ store: ChainStore) throws(StorageError) -> Move {
        while true {
            guard try store.canonicalHash(number) == hash else {
                if let header = try store.header(hash), number > 0 {
                    (number, hash) = (number - 1, header.parentHash)
                    return .step(.left(header))
                }
                guard let head = try store.head() else { return .atHead }
                return skip(to: head, "block \(number) was deleted")
            }
            guard let next = try store.canonicalHash(number + 1),
                let header = try store.header(number: number + 1, hash: next)
            else {
                return .atHead
            }
            // The chain may have changed between the reads.
            guard header.parentHash == hash else { continue }
            (number, hash) = (header.number, next)
            return .step(.joined(header))
        }
    }

    private mutating func skip(to head: ChainHead, _ reason: String) -> Move {
        number = head.number
        hash = head.hash
        return .gap(reason)
    }

    /// Jumps to the head if the cursor is more than `maxDistance` blocks behind it. Returns the `gap`, or nil if it isn't.
    mutating func catchUp(_ store: ChainStore) throws(StorageError) -> Move? {
        guard let head = try store.head(), head.number > number + Self.maxDistance else { return nil }
        return skip(to: head, "the head is more than \(Self.maxDistance) blocks ahead")
    }
}

extension RewindLog.RemovedBlock {
    /// The matching logs with `removed` set, the last one first.
    func texts(matching filter: LogFilter) -> [[UInt8]] {
        guard filter.concerns(block.header) else { return [] }
        var texts: [[UInt8]] = []
        var logIndex: Int = 0
        for (index, receipt) in receipts.enumerated() {
            let position: TransactionPosition = TransactionPosition(block: block, index: index)
            for log in receipt.logs {
                defer { logIndex += 1 }
                guard filter.matches(log), case .object(let members) = JSON.log(log, logIndex, in: position) else {
                    continue
                }
                texts.append(
                    JSON.object(members.map { $0.name == "removed" ? JSON.Member($0.name, true) : $0 }).encoded)
            }
        }
        return texts.reversed()
    }
}
