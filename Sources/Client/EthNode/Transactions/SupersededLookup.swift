import StarlingBlocks
import StarlingGossip
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The statuses of local transactions whose nonces have been used on chain: each is either mined or replaced.
struct SupersededLookup: Sendable {
    /// A status is nil if it can't be read.
    private let results: [(item: LocalTransactions.Superseded, status: TransactionStatus?)]

    /// Reads the store and recovers senders, so it runs in a job.
    ///
    /// - Parameter recent: the transactions of the new blocks, among which replacements are searched.
    init(_ superseded: [LocalTransactions.Superseded], recent: [Transaction], store: ChainStore) {
        let nonces = Set(superseded.map(\.transaction.nonce))
        var replacements: [Address: [UInt64: Hash32]] = [:]
        for transaction in recent where nonces.contains(transaction.nonce) {
            guard let sender = try? transaction.sender() else { continue }
            replacements[sender, default: [:]][transaction.nonce] = transaction.hash
        }
        results = superseded.map { item in
            do throws(StorageError) {
                let location = try store.transactionLocation(item.transaction.hash)
                let rival = replacements[item.sender]?[item.transaction.nonce]
                return (item, location.map { .mined(block: $0.number) } ?? .replaced(by: rival))
            } catch {
                return (item, nil)
            }
        }
    }

    func apply(to local: inout LocalTransactions, pool: TransactionPool) {
        // After a reorganization, a transaction may be back in the pool.
        for (item, status) in results
        where local.isActive(item.transaction.hash) && !pool.contains(item.transaction.hash) {
            if case .mined(let block) = status {
                local.noteMined(PooledTransaction(item.transaction), block: block)
            } else if case .replaced(let rival) = status {
                local.noteReplaced(item, by: rival)
            } else {
                local.postpone(item)
            }
        }
    }
}

extension ChainContext {
    /// Starts a job that determines whether these transactions were mined or replaced.
    mutating func lookUp(_ superseded: [LocalTransactions.Superseded], among recent: [Transaction]) {
        guard !superseded.isEmpty else { return }
        let store = store
        run("look up superseded transactions") {
            .superseded(SupersededLookup(superseded, recent: recent, store: store))
        }
    }
}
