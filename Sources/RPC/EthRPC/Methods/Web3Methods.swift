import StarlingEthCrypto
package import StarlingJSONRPC

extension RPCMethod {
    package static let web3: [RPCMethod] = [
        RPCMethod("web3_clientVersion", [], "Returns the client name and version.") {
            (context, _) async throws(RPCError) in
            .string(context.node.profile.clientID)
        },
        RPCMethod("web3_sha3", ["data"], "Returns the Keccak-256 hash of the data.") {
            (_, arguments) throws(RPCError) in
            .data(Keccak256.hash(try arguments.bytes(0)))
        },
    ]
}
