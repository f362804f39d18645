import Applications
import EthService
import Execution
package import Primitives
package import StarlingJSONRPC

extension RPCContext {
    /// Whether the node's own EVM executes calls. It also does so on a state that the node has without executing blocks.
    var hasOwnEVM: Bool {
        if let applications = chain.applications { return applications.contracts.underlyingEVM != nil }
        return node.profile.executor.map { $0.underlyingEVM != nil } ?? true
    }

    /// Runs `body` on a thread for the node's own EVM.
    ///
    /// - Parameter contract: the recipient of the call, if there is only one.
    package func compute<Value: Sendable>(
        _ contract: Address? = nil,
        _ body: @escaping @Sendable (ChainReader, CallLimits) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        guard hasOwnEVM else {
            throw .failed("this method needs the built-in EVM, but the node runs with another executor (--executor)")
        }
        let (chain, options) = (chain, options)
        return try await withState { () async throws(RPCError) in
            try await workers[.contract].run(for: caller, contract: contract ?? .zero) { (isOver) throws(RPCError) in
                try body(chain, CallLimits(options, isAbandoned: isOver))
            }
        }
    }

    /// Runs `body`, which has the node's executor work on a transaction.
    ///
    /// - Parameter contract: the recipient of the transaction.
    func execute<Value: Sendable>(
        _ contract: Address?, _ body: @escaping @Sendable (ChainReader) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let chain = chain
        return try await workers[.execution].run(for: caller, contract: contract ?? .zero) {
            (isOver) throws(RPCError) in
            try PluginCall.run(until: isOver) {
                Result { () throws(RPCError) in try body(chain) }
            }.get()
        }
    }
}
