import DevP2P
import EthCrypto
import EthNode
import Foundation
import NodeCore
import NodeNIO
import NodeRecord
import Reach

extension RPCMethod {
    static let admin: [RPCMethod] = [
        RPCMethod("admin_nodeInfo", [], "The node's identity, addresses and chain.") {
            (context, _) async throws(RPCError) in
            let (node, chain) = try await context.snapshot()
            return .nodeInfo(node, context.node.profile, chain.status.head)
        },
        RPCMethod(
            "admin_peers", [],
            "The connected peers, each with its offences and merits. `latency` has the percentiles 50, 95 and 99 of the last "
                + "responses to requests for blocks, in seconds."
        ) { (context, _) async throws(RPCError) in
            let (node, chain) = try await context.snapshot()
            return .array(
                node.peers.map { status in
                    let connection = status.peer.connection
                    return .peer(
                        status, chain.peers[connection], local: node.sockets.localEndpoints[connection],
                        way: node.reach?.ways[connection])
                })
        },
        RPCMethod(
            "admin_addPeer", ["url"],
            "Keeps a connection to a node, given as `enode://` URL or `enr:` record. Host names are looked up while it isn't "
                + "connected.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            try await context.node.addPeer(try NodeReference(peer: try arguments.text(0)))
            return true
        },
        RPCMethod(
            "admin_removePeer", ["url"], "Ends the connection to a node and no longer keeps one.", changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            try await context.node.removePeer(try NodeReference(peer: try arguments.text(0)).publicKey.nodeID)
            return true
        },
        trust(
            "admin_addTrustedPeer", true,
            "Lets a node connect even if there are as many peers as allowed, and trusts it."),
        trust("admin_removeTrustedPeer", false, "Treats a node as any other again; its connection stays."),
        RPCMethod("admin_datadir", [], "The folder that has the node's database; null if the chain is in memory.") {
            (context, _) async throws(RPCError) in
            .optional(context.node.profile.databaseFolder) { folder in
                .string(URL(fileURLWithPath: folder).deletingLastPathComponent().path)
            }
        },
    ]

    private static func trust(_ name: String, _ isTrusted: Bool, _ summary: String) -> RPCMethod {
        RPCMethod(name, ["url"], summary, changesNode: true) { (context, arguments) async throws(RPCError) in
            try await context.node.trust(try NodeReference(peer: try arguments.text(0)), isTrusted)
            return true
        }
    }
}
