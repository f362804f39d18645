package import StarlingJSONRPC
import StarlingPrimitives

// The methods that test suites expect of anvil, Hardhat and Ganache. Only a development chain serves them; other nodes
// return an error that names the method.
extension RPCMethod {
    package static let development: [RPCMethod] = Array(
        [time, mining, nextBlock, pool, history, reorganization, state, metadata].joined())

    /// The namespaces of these methods.
    package static let developmentNamespaces = Set(development.map { String($0.namespace) }).sorted()

    /// Creates one method for each of `names`, all with the same implementation.
    static func named(
        _ names: String..., parameters: [String], _ summary: String,
        _ body: @escaping @Sendable (DevelopmentChain, RPCArguments, RPCContext) async throws(RPCError) -> JSON
    ) -> [RPCMethod] {
        names.map { name in
            RPCMethod(name, parameters, summary) { (context, arguments) async throws(RPCError) in
                guard let chain = context.developmentChain else { throw .developmentMethod(name) }
                return try await body(chain, arguments, context)
            }
        }
    }

    /// The methods of several calls of `named`, as one list.
    static func list(_ methods: [RPCMethod]...) -> [RPCMethod] { Array(methods.joined()) }
}

extension RPCArguments {
    /// Reads a 256-bit quantity, which may also be given as a JSON number.
    func amount(_ index: Int) throws(RPCError) -> UInt256 {
        try value(index) { (value) throws(ArgumentError) in
            try value.looseBigQuantity()
        }
    }
}
