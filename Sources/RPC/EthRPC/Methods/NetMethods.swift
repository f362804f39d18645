package import StarlingJSONRPC
import StarlingNodeCore
import StarlingRuntime

extension RPCMethod {
    package static let net: [RPCMethod] = [
        RPCMethod("net_version", [], "Returns the network id in decimal.") { (context, _) async throws(RPCError) in
            .string(String(context.node.profile.networkID))
        },
        RPCMethod("net_peerCount", [], "Returns the number of connected peers.") {
            (context, _) async throws(RPCError) in
            .quantity(try await context.snapshot().node.status.peerCount)
        },
        RPCMethod("net_listening", [], "Returns whether the node accepts inbound peers.") {
            (context, _) async throws(RPCError) in
            .bool(try await context.snapshot().node.sockets.listening != nil)
        },
    ]
}
