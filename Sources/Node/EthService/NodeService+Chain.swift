public import Chain
import DevP2P
package import EthNode
import Gossip
import NodeCore
public import NodeNIO
public import Primitives

// The chain of a running node. `snapshot.chain` has its state.
extension NodeService {
    /// Adds a transaction without blobs to the pool, which sends it to the peers.
    ///
    /// - Returns: the hash of the transaction.
    /// - Throws: as the method for blob transactions.
    public func submit(_ transaction: Transaction) async throws(SubmissionError) -> Hash32 {
        try await submit(PooledTransaction(transaction))
    }

    /// Adds a transaction to the pool, which sends it to the peers. Blobs come with it.
    ///
    /// - Returns: the hash of the transaction.
    /// - Throws: `rejected` with the reason of the pool; `service` if the node isn't running or has no chain.
    public func submit(_ transaction: PooledTransaction) async throws(SubmissionError) -> Hash32 {
        try await submitted { EthCommand.submit(transaction, $0) }
    }

    /// Adds transactions to the pool, with the results that `submit` would have for one after the other. They are checked together.
    package func submit(all transactions: [PooledTransaction]) async -> [Result<Hash32, SubmissionError>] {
        if transactions.count > 1,
            let results = try? await ask(EthNode.builtIn[0], { SubmissionBatch(transactions, $0) })
        {
            return results.map { $0.mapError(SubmissionError.rejected) }
        }
        var results: [Result<Hash32, SubmissionError>] = []
        for transaction in transactions {
            do throws(SubmissionError) {
                results.append(.success(try await submit(transaction)))
            } catch {
                results.append(.failure(error))
            }
        }
        return results
    }

    /// Hands the node the local transactions that it had accepted before a restart. It returns when all are checked.
    package func restore(_ transactions: [PooledTransaction]) async throws(NodeServiceError) {
        for part in SubmissionBatch.parts(of: transactions) {
            // The queue of checks may be busy with a reorganization.
            while try await ask(EthNode.builtIn[0], { SubmissionBatch(part, isRestored: true, $0) }) == nil {
                guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { throw .notRunning }
            }
        }
    }

    /// Sends a command that submits a transaction, and waits for the answer.
    func submitted(
        _ command: (ReplyTo<Result<Hash32, PoolError>?>) -> some Sendable
    ) async throws(SubmissionError) -> Hash32 {
        let answer: Result<Hash32, PoolError>?
        do throws(NodeServiceError) {
            answer = try await ask(EthNode.builtIn[0], command)
        } catch {
            throw .service(error)
        }
        switch answer {
        case .success(let hash): return hash
        case .failure(let error): throw .rejected(error)
        case nil: throw .service(.notRunning)
        }
    }

    /// Reads data of the chain that is too large for a snapshot, such as the content of the pool. `body` blocks the
    /// home loop, so it may take a few milliseconds at most.
    ///
    /// - Throws: `notRunning` before `start`; `noSuchCapability` if the node has no chain.
    package func chain<R: Sendable>(_ body: @Sendable (EthNode) -> R) throws(NodeServiceError) -> R {
        guard let result = try read({ (core: NodeCore) in core.host(EthNode.self).map(body) }) else {
            throw .noSuchCapability(EthNode.builtIn[0])
        }
        return result
    }
}
