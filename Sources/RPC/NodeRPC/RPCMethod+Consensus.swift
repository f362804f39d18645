public import StarlingEngines
public import StarlingJSONRPC
import StarlingPlugins
public import StarlingRuntime

extension RPCMethod {
    /// The methods that the consensus of a chain offers to the operator, for the server of a node with this consensus.
    public static func methods(of consensus: any ConsensusDriver.Type, at service: NodeService) -> [RPCMethod] {
        consensus.methods.map { method in
            RPCMethod(
                method.name, method.summary, parameters: method.parameters, changesNode: method.changesNode
            ) { arguments in
                let values = method.parameters.indices.map { arguments[$0].map { ConsensusValue($0) } ?? .null }
                switch try await service.call(method, values) {
                case .success(let value): return value.json(formattingNumbersWith: JSON.double)
                case .failure(.argument(let index, let expected)):
                    throw RPCError.invalidArgument(index, "expected \(expected)")
                case .failure(.failed(let why)): throw RPCError.failed(why)
                }
            }
        }
    }
}
