import StarlingCommandSupport
import StarlingConsensusAPI
import StarlingJSONRPC
import StarlingNodeRPC

extension Program {
    /// The namespaces of JSON-RPC, those of `plugins` included.
    static var namespaces: [String] {
        let own = plugins.compactMap { $0.methods.first?.name.prefix { $0 != "_" } }
        return RPCMethod.namespaces + [AdmissionMethods.namespace] + own.map(String.init)
    }
}
