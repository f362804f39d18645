public import StarlingBlocks
package import StarlingEthNode
import StarlingNodeCore
public import StarlingPrimitives
public import StarlingRuntime

// The chain of a running node. `snapshot.chain` has its state.
extension NodeService {
    /// Adds a transaction without blobs to the pool, which sends it to the peers.
    ///
    /// - Returns: the hash of the transaction.
    /// - Throws: as the method for blob transactions.
    public func submit(_ transaction: Transaction) async throws(SubmissionError) -> Hash32 {
        try await submit(PooledTransaction(transaction))
    }

    /// Adds a transaction, including any blobs, to the pool, which sends it to the peers.
    ///
    /// - Returns: the hash of the transaction.
    /// - Throws: `rejected` with the reason of the pool; `service` if the node isn't running or has no chain.
    public func submit(_ transaction: PooledTransaction) async throws(SubmissionError) -> Hash32 {
        try await CommandSender(self).submit { Submission(transaction, $0) }.get()
    }

    /// Resubmits the local transactions from before a restart. Returns once all have been validated.
    package func restore(_ transactions: [PooledTransaction]) async throws(NodeServiceError) {
        for part in Submission.parts(of: transactions) {
            // The validation queue may be full after a reorganization.
            while try await ask(EthNode.name, { ChainCommand.submit(Submission(batch: part, isRestored: true, $0)) })
                == nil
            {
                guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { throw .notRunning }
            }
        }
    }

    /// Reads data of the chain that is too large for a snapshot, such as the content of the pool. `body` blocks the
    /// node's event loop, so it may take a few milliseconds at most.
    ///
    /// - Throws: `notRunning` before `start`; `noSuchCapability` if the node has no chain.
    package func chain<R: Sendable>(_ body: @Sendable (EthNode) -> R) throws(NodeServiceError) -> R {
        guard let result = try read({ (core: NodeCore) in core.host(EthNode.self).map(body) }) else {
            throw .noSuchCapability(EthNode.name)
        }
        return result
    }
}
