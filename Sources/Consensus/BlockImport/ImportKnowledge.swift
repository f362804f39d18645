import Chain
public import ConsensusPort
import Execution
public import Primitives

/// Results of earlier work on blocks, so that the import doesn't repeat it. The importer trusts them.
public struct ImportKnowledge: Sendable {
    /// Whether the bodies were checked by `BodyRules`.
    public var hasCheckedBodies = false
    /// The results of verifying headers, by block hash.
    public var headers: [Hash32: VerifiedHeader] = [:]
    /// The results of executing blocks that weren't stored.
    public var executions: [BlockExecution] = []
    /// The senders of transactions by transaction hash, for instance from a pool. Each saves a signature recovery,
    /// about 40 microseconds.
    public var senders: [Hash32: Address] = [:]
    /// The state that the last import has kept.
    package var state: KeptState?
    /// The state that the last import on a side branch has kept.
    package var sideState: KeptState?
    /// The state changes of a block that an earlier import didn't make the head.
    var pendingDiff: PendingDiff?

    public init() {}

    /// For blocks whose bodies were checked by `BodyRules`.
    public static let checkedBodies = {
        var known = ImportKnowledge()
        known.hasCheckedBodies = true
        return known
    }()

    /// Returns the transactions with their senders. Unknown senders are recovered in parallel.
    ///
    /// - Throws: `inTransaction` for the first invalid signature.
    func recovered(_ transactions: [Transaction], at fork: Fork) throws(ExecutionError) -> [RecoveredTransaction] {
        var all: [RecoveredTransaction] = []
        all.reserveCapacity(transactions.count)
        var unknown: [Int] = []
        for transaction in transactions {
            let sender: Address? = senders[transaction.hash]
            if sender == nil { unknown.append(all.count) }
            all.append(RecoveredTransaction(transaction, sender: sender ?? Address()))
        }
        let results: [Result<Address, ExecutionError>] = ParallelLoop.current.get()
            .map(count: unknown.count, chunkSize: 16) { [unknown] position in
                Result { () throws(ExecutionError) in
                    try RecoveredTransaction(recovering: transactions[unknown[position]], at: fork).sender
                }
            }
        for (index, result) in zip(unknown, results) {
            do throws(ExecutionError) {
                all[index].sender = try result.get()
            } catch {
                throw .inTransaction(index: index, error)
            }
        }
        return all
    }
}
