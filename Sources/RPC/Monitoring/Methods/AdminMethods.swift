import Foundation
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
package import StarlingJSONRPC
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingRuntime

extension RPCMethod {
    package static let admin: [RPCMethod] = [
        RPCMethod("admin_nodeInfo", [], "Returns the node's identity, addresses and chain.") {
            (context, _) async throws(RPCError) in
            let (node, chain) = try await context.snapshot()
            return .nodeInfo(node, context.node.profile, chain.status.head)
        },
        RPCMethod(
            "admin_peers", [],
            "Returns the connected peers with their offences and merits. `latency` has the 50th, "
                + "95th and 99th percentile of recent block request latency, in seconds."
        ) { (context, _) async throws(RPCError) in
            let (node, chain) = try await context.snapshot()
            return .array(
                node.peers.map { status in
                    let connection = status.peer.connection
                    return .peer(
                        status, chain.peers[connection], sockets: node.sockets,
                        way: node.reach?.ways[connection])
                })
        },
        RPCMethod(
            "admin_addPeer", ["url"],
            "Adds a static peer, given as an `enode://` URL or `enr:` record. "
                + "A host name is resolved again while the peer is disconnected.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            try await context.node.addPeer(try NodeReference(peer: try arguments.text(0)))
            return true
        },
        RPCMethod(
            "admin_removePeer", ["url"], "Removes a static peer and disconnects it.", changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            try await context.node.removePeer(try NodeReference(peer: try arguments.text(0)).publicKey.nodeID)
            return true
        },
        trust(
            "admin_addTrustedPeer", true,
            "Adds a trusted peer, which can connect even when all peer slots are full."),
        trust("admin_removeTrustedPeer", false, "Removes a node from the trusted peers without disconnecting it."),
        RPCMethod(
            "admin_banPeer", ["target", "seconds?"],
            "Bans and disconnects a node ID, URL, IP address or CIDR range, by default until it is unbanned.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            let seconds = try arguments.optionalCount(1)
            guard (1...365 * 86_400).contains(seconds ?? 1) else {
                throw .invalidParameters("a ban lasts from a second to 365 days; omit the duration for a permanent one")
            }
            let target = try await context.node.target(try arguments.text(0))
            try await context.node.apply(.ban(target, seconds.map { .seconds($0) }))
            return true
        },
        RPCMethod(
            "admin_unbanPeer", ["target"],
            "Lifts the manual and automatic bans of a node or range, and clears its score.", changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            try await context.node.apply(.lift(try await context.node.target(try arguments.text(0))))
            return true
        },
        RPCMethod(
            "admin_resumeSigning", ["force?"],
            "Lets a waiting validator sign, as `validators resume` does. Returns the `outcome` and the known heights.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            try await context.node.resumeSigning(isForced: arguments.flag(0)).json
        },
        RPCMethod(
            "admin_dropOnReorg", ["hashes"],
            "Sets the mined transactions that are dropped if a reorganization removes them, for `cluster reorg --drop`.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            let hashes = try arguments.value(0) { (value) throws(ArgumentError) in try value.hashes() }
            try await context.node.dropOnReorganization(hashes)
            return true
        },
        RPCMethod("admin_datadir", [], "Returns the data directory, or null if the chain is in memory.") {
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
