import StarlingApplications
import StarlingExecution
package import StarlingJSONRPC
import StarlingPlugins
package import StarlingPrimitives

extension RPCContext {
    /// Whether calls run on the built-in EVM. That includes a node that has a state, but no executor.
    var hasOwnEVM: Bool {
        if let applications = chain.applications { return applications.contracts.underlyingEVM != nil }
        return node.profile.executor.map { $0.underlyingEVM != nil } ?? true
    }

    /// Runs `body` on a worker thread for the built-in EVM.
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

    /// Runs `body` on a worker thread for executors that may wait for an external plugin.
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
