import Chain
import Primitives
import StarlingEthRPC
import StarlingJSONRPC

/// A transaction that a development chain has accepted, and that may not be on the disk yet.
struct AcceptedTransaction: Sendable {
    let hash: Hash32
    /// Nil if the transaction is mined, or the chain is in memory.
    let sync: SyncRound?

    /// Returns the hash once the transaction is stored.
    func stored() async throws(RPCError) -> Hash32 {
        do throws(JournalError) { try await sync?.wait() } catch { throw error.response(for: hash) }
        return hash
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
