package import Chain
import DevP2P
package import EthNode
import Gossip
package import NodeNIO
package import Primitives

extension CommandSender {
    /// Adds transactions to the pool, with the results that they would have one after the other. They are checked together.
    package func submit(all transactions: [PooledTransaction]) async -> [Result<Hash32, SubmissionError>] {
        if transactions.count > 1,
            let results = try? await ask(EthNode.builtIn[0], { SubmissionBatch(transactions, $0) })
        {
            return results.map { $0.mapError(SubmissionError.rejected) }
        }
        var results: [Result<Hash32, SubmissionError>] = []
        for transaction in transactions { results.append(await submit { EthCommand.submit(transaction, $0) }) }
        return results
    }

    /// Adds a transaction that `SubmissionChecker` has checked to the pool.
    package func submit(_ check: CheckedSubmission.Check) async -> Result<Hash32, SubmissionError> {
        await submit { CheckedSubmission(check, $0) }
    }

    /// Sends a command that submits a transaction, and waits for the result.
    func submit(
        _ command: @Sendable (ReplyTo<Result<Hash32, PoolError>?>) -> some Sendable
    ) async -> Result<Hash32, SubmissionError> {
        do throws(NodeServiceError) {
            guard let result = try await ask(EthNode.builtIn[0], command) else { throw .notRunning }
            return result.mapError(SubmissionError.rejected)
        } catch {
            return .failure(.service(error))
        }
    }
}
