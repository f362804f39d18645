package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthNode
package import StarlingPrimitives
package import StarlingRuntime

// The commands of a development chain. On any other chain, they throw `notRunning`.
extension NodeService {
    /// Adds a transaction to the pool, impersonating `sender`. It needs no valid signature.
    ///
    /// - Throws: as the method for signed ones.
    package func submit(
        _ transaction: PooledTransaction, from sender: Address
    ) async throws(SubmissionError) -> Hash32 {
        try await CommandSender(self).submit { Submission(transaction, impersonating: sender, $0) }.get()
    }

    /// Sends a development command, and waits for the response.
    package func develop<Response: Sendable>(
        _ command: (ReplyTo<Response?>) -> DevelopmentCommand
    ) async throws(NodeServiceError) -> Response {
        guard let response = try await ask(EthNode.name, { ChainCommand.development(command($0)) }) else {
            throw .notRunning
        }
        return response
    }
}
