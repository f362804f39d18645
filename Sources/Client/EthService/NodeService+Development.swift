package import Chain
package import DevP2P
package import EthNode
package import NodeNIO
package import Primitives

// What the user of a development chain can do. On any other chain, all of it throws `notRunning`.
extension NodeService {
    /// Adds a transaction to the pool whose sender needn't have signed it.
    ///
    /// - Throws: as the method for signed ones.
    package func submit(
        _ transaction: PooledTransaction, from sender: Address
    ) async throws(SubmissionError) -> Hash32 {
        try await CommandSender(self).submit { Submission(transaction, impersonating: sender, $0) }.get()
    }

    /// Sends another command, and waits for the answer.
    package func develop<Answer: Sendable>(
        _ command: (ReplyTo<Answer?>) -> DevelopmentCommand
    ) async throws(NodeServiceError) -> Answer {
        guard let answer = try await ask(EthNode.name, { ChainCommand.development(command($0)) }) else {
            throw .notRunning
        }
        return answer
    }
}
