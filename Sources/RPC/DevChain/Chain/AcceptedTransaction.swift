import StarlingBlocks
import StarlingEthRPC
import StarlingEthRuntime
import StarlingJSONRPC
import StarlingPrimitives

/// A transaction that a development chain has accepted, and that may not be on the disk yet.
struct AcceptedTransaction: Sendable {
    let transaction: PooledTransaction
    /// The pool's response: the hash, or "already known".
    let result: Result<Hash32, SubmissionError>
    /// The pooled or parked transaction that it has replaced.
    let replaced: PooledTransaction?
    /// Nil if the transaction is mined, or the chain is in memory.
    var sync: SyncRound?

    var hash: Hash32 { transaction.hash }
    var isNew: Bool { if case .success = result { true } else { false } }

    /// Returns the response once the transaction is stored.
    func stored() async throws(RPCError) -> Hash32 {
        do throws(JournalError) { try await sync?.wait() } catch { throw error.response(for: hash) }
        return try result.mapError { RPCError.failed("\($0)") }.get()
    }

    /// Submits all transactions before it waits for the first, so that they share their syncs.
    static func submit(
        _ transactions: [PooledTransaction], to chain: DevelopmentChain
    ) async -> [Result<Hash32, RPCError>] {
        var accepted: [Result<AcceptedTransaction, RPCError>] = []
        for transaction in transactions {
            do throws(RPCError) { accepted.append(.success(try await chain.accept(transaction, from: nil))) } catch {
                accepted.append(.failure(error))
            }
        }
        var results: [Result<Hash32, RPCError>] = []
        for result in accepted {
            do throws(RPCError) { results.append(.success(try await result.get().stored())) } catch {
                results.append(.failure(error))
            }
        }
        return results
    }
}
