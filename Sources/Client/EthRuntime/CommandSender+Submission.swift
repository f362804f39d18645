package import StarlingBlocks
package import StarlingEthNode
package import StarlingPrimitives
package import StarlingRuntime

extension CommandSender {
    /// Submits transactions as one batch. The results equal those of submitting them in sequence.
    package func submit(all transactions: [PooledTransaction]) async -> [Result<Hash32, SubmissionError>] {
        if transactions.count > 1,
            let results = try? await ask(EthNode.name, { ChainCommand.submit(Submission(batch: transactions, $0)) })
        {
            return results.map { $0.mapError(SubmissionError.rejected) }
        }
        var results: [Result<Hash32, SubmissionError>] = []
        for transaction in transactions { results.append(await submit { Submission(transaction, $0) }) }
        return results
    }

    /// Adds a transaction that `SubmissionChecker` has checked to the pool.
    package func submit(_ check: Submission.Check) async -> Result<Hash32, SubmissionError> {
        await submit { Submission(checked: check, $0) }
    }

    /// Sends a command that submits a transaction, and waits for the result.
    func submit(
        _ submission: @Sendable (Submission.Receiver) -> Submission
    ) async -> Result<Hash32, SubmissionError> {
        do throws(NodeServiceError) {
            guard let result = try await ask(EthNode.name, { ChainCommand.submit(submission($0)) }) else {
                throw .notRunning
            }
            return result.mapError(SubmissionError.rejected)
        } catch {
            return .failure(.service(error))
        }
    }
}
