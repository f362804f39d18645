import DequeModule
import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingPrimitives
import StarlingStorage

/// A cache of the senders of pooled transactions that recent blocks have included.
///
/// A competing block has mostly the same transactions, and the rest return to the pool. The cache saves a second sender
/// recovery in both cases. Competing blocks are rare, so the index is built on demand.
struct RecentSenders: Sendable {
    private static let maxHeads = 4
    /// About 3.5 MB.
    private static let maxCount = 65_536

    private var heads = Deque<[(hash: Hash32, sender: Address)]>()

    /// Adds the transactions that a new head has included.
    mutating func add(_ included: [(hash: Hash32, sender: Address)]) {
        heads.append(included)
        while heads.count > Self.maxHeads || heads.reduce(0, { $0 + $1.count }) > Self.maxCount { heads.removeFirst() }
    }

    /// The sender of each transaction; nil where it isn't known.
    ///
    /// - Complexity: O(cached senders), unless `transactions` is empty.
    func senders(of transactions: [Transaction]) -> [Address?] {
        guard !transactions.isEmpty else { return [] }
        let known = Dictionary(heads.joined().lazy.map { ($0.hash, $0.sender) }) { first, _ in first }
        // An unsigned transaction of a development chain is valid only in the submission that impersonated its sender.
        return transactions.map { $0.unsignedSender == nil ? known[$0.hash] : nil }
    }

    /// Returns the transactions with known senders that a `ChainJob` needs.
    ///
    /// To build a block, these are the pool's candidates, more than fit because some may fail. To import or validate a
    /// block, they are its own transactions.
    func needed(for work: ChainQueue.Work, head: ChainHead, pool: TransactionPool) -> [RecoveredTransaction] {
        switch work {
        case .request(.build, _): pool.candidates(after: head)
        case .request(.judge(let block), _), .request(.commit(let block), _): known(in: block, head: head, pool)
        case .request(.insert(let handed), _): known(in: handed.block, head: head, pool)
        case .pushed(let checked): known(in: checked.block, head: head, pool)
        case .request, .download, .headers, .trusted, .state, .openState, .resetState, .closeGap, .signingWrite,
            .change:
            []
        }
    }

    /// The transactions of a block whose senders are known.
    private func known(in block: Block, head: ChainHead, _ pool: TransactionPool) -> [RecoveredTransaction] {
        let all = block.transactions
        let earlier: [Address?]? = block.header.parentHash == head.hash ? nil : senders(of: all)
        return all.indices.compactMap { index in
            (earlier?[index] ?? pool[all[index].hash]?.sender).map { RecoveredTransaction(all[index], sender: $0) }
        }
    }
}

extension TransactionPool {
    func candidates(after parent: ChainHead) -> [RecoveredTransaction] {
        candidates(baseFee: head.baseFee, gasLimit: parent.header.gasLimit).map {
            RecoveredTransaction($0.transaction, sender: $0.sender)
        }
    }
}
