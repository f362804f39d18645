import StarlingBlocks
import StarlingEthNode
import StarlingExecution
import StarlingGossip
import StarlingJSONRPC
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime

/// Default implementations for test nodes, which have a small pool, no peers and no bad blocks.
protocol TestNodeAccess: NodeAccess {}

extension TestNodeAccess {
    func awaitPool() async {}
    func candidates() async -> [Transaction] { await pool().pending.flatMap(\.transactions) }
    func minedWithSidecars() async -> [PooledTransaction] { [] }

    func badBlocks() async -> [Block] { [] }
    func status(of hash: Hash32) async -> TransactionStatus? { nil }
    func setHead(_ hash: Hash32) async throws(RPCError) { throw .failed("this chain can't be rewound") }
    func trust(_ node: NodeReference, _ isTrusted: Bool) async throws(RPCError) {
        throw .failed("this node has no peers")
    }

    func readKernel<Value: Sendable>(_ body: @Sendable (NodeCore) -> Value) async throws(RPCError) -> Value {
        throw .failed("this node has no peers")
    }

    func send(_ input: NodeInput) async throws(RPCError) { throw .failed("this node has no peers") }

    var traces: MessageTraces { get async throws(RPCError) { throw .failed("this node has no peers") } }

    func resumeSigning(isForced: Bool) async throws(RPCError) -> SigningStatus {
        throw .failed("this node doesn't sign")
    }

    func followChain(_ changed: @Sendable () -> Void) async {}
    func readyTransactions(after count: UInt64?) async -> ReadyTransactions { ReadyTransactions(count: 0) }
    func awaitReadyTransactions(after count: UInt64) async { try? await Task.sleep(for: .milliseconds(50)) }
    func pooledTransactions(_ hashes: [Hash32]) async -> [RecoveredTransaction] { [] }

    func pool(of sender: Address) async -> PoolContent {
        let all = await pool()
        return PoolContent(
            pending: all.pending.filter { $0.sender == sender }, queued: all.queued.filter { $0.sender == sender })
    }

    var development: (any DevelopmentControl)? { nil }
    var clients: ClientActivity { ClientActivity() }

    func submit(
        all transactions: [PooledTransaction], budget: InlineBudget?
    ) async -> [Result<Hash32, RPCError>] {
        var results: [Result<Hash32, RPCError>] = []
        for transaction in transactions {
            do throws(RPCError) { results.append(.success(try await submit(transaction))) } catch {
                results.append(.failure(error))
            }
        }
        return results
    }
}
