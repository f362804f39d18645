import Chain
import EthNode
import Gossip
import NodeCore
import NodeNIO
import PeerBook
import Primitives
import SansIO
import Storage

extension RPCMethod {
    /// Maximum number of blocks in a response.
    private static let maxArrivals: UInt64 = 1024
    /// Maximum number of decisions in a response.
    private static let maxDecisions: UInt64 = 2048

    static let starling: [RPCMethod] = [
        RPCMethod(
            "starling_status", [],
            "The node at a glance: name, head, numbers of peers and of transactions in the pool, whether it syncs, uptime in seconds. "
                + "`problems` are the reasons of `GET /health`, a sentence each. "
                + "`period` is the block time in seconds, 0 if blocks are produced on demand, or null. "
                + "`unknownFork` is a fork that other nodes know and this node's configuration doesn't, or null. "
                + "`reach` says whether others can dial the node (docs/guides/nat.md); null on loopback and behind a proxy."
        ) { (context, _) async throws(RPCError) in
            let (node, chain) = try await context.snapshot()
            let (status, profile) = (chain.status, context.node.profile)
            return [
                "name": .string(profile.clientID), "number": .quantity(status.head.number),
                "hash": .data(status.head.hash), "timestamp": .quantity(status.head.timestamp),
                "totalDifficulty": .quantity(status.head.totalDifficulty),
                "peers": .quantity(node.status.peerCount), "pending": .quantity(status.pendingCount),
                "queued": .quantity(status.queuedCount), "syncing": .bool(status.sync != nil),
                "sealing": .bool(profile.isSealing), "period": .optional(profile.period) { .quantity($0) },
                "uptime": .double((context.now() - node.status.startedAt).inSeconds),
                "unknownFork": .optional(chain.unknownFork) { .unknownFork($0) },
                "reach": .optional(node.reach) { .reach($0) },
                "problems": .array(NodeHealth(node, chain, profile, now: context.now()).reasons.map { .string($0) }),
            ]
        },
        RPCMethod(
            "starling_transactionStatus", ["hash"],
            "The status of a transaction. `status` is pending, queued, parked, mined, replaced, dropped or unknown; "
                + "`reason`, `blockNumber` and `replacedBy` are null where they don't apply (docs/guides/transactions.md)."
        ) { (context, arguments) async throws(RPCError) in
            let hash: Hash32 = try arguments.hash(0)
            // The pool first: a transaction leaves it when it is already in the chain.
            let unmined: TransactionStatus? = await context.node.status(of: hash)
            return try await context.read { (chain) throws(RPCError) in
                .transactionStatus(try chain.transaction(hash).map { .mined(block: $0.block.number) } ?? unmined)
            }
        },
        RPCMethod(
            "starling_capabilities", [],
            "The messages that each capability has exchanged with peers, their uncompressed size in bytes, and the number of "
                + "malformed ones."
        ) { (context, _) async throws(RPCError) in
            .array(try await context.snapshot().node.capabilities.map { .capability($0) })
        },
        RPCMethod(
            "starling_bandwidth", [],
            "The upload limits, the bytes sent of each class with framing, what the limits have delayed or dropped, and what "
                + "is waiting now."
        ) { (context, _) async throws(RPCError) in
            let node = try await context.snapshot().node
            return .bandwidth(node.upload, node.sockets.traffic)
        },
        RPCMethod(
            "starling_blockArrivals", ["count?"],
            "When the newest blocks first arrived, in milliseconds since the Unix epoch, and `from` which peer; the newest is last."
        ) { (context, arguments) async throws(RPCError) in
            let count = min(try arguments.optionalCount(0) ?? 64, maxArrivals)
            let received = try await context.snapshot().chain.arrivals.filter { $0.received != nil }
            return .array(received.suffix(Int(count)).map { .arrival($0) })
        },
        RPCMethod(
            "starling_peerEvents", ["count?"],
            "The newest decisions about peers: dials, refusals, disconnects and scores; the newest is last. `reason` is for "
                + "people, `label` for programs, as in the metrics."
        ) { (context, arguments) async throws(RPCError) in
            let count = min(try arguments.optionalCount(0) ?? 256, maxDecisions)
            return .array(try await context.snapshot().node.journal.newest(Int(count)).map { .decision($0) })
        },
        RPCMethod(
            "starling_peerSources", [],
            "The nodes from each source since the start: how many were offered, dialable and on the right chain; and how many are "
                + "candidates now, are connected, and have been useful peers."
        ) { (context, _) async throws(RPCError) in
            .array(
                try await context.snapshot().node.sources.map { source in
                    [
                        "source": .string(source.kind.rawValue), "offered": .number("\(source.offered)"),
                        "dialable": .number("\(source.dialable)"), "onChain": .number("\(source.onChain)"),
                        "known": .number("\(source.known)"), "connected": .number("\(source.connected)"),
                        "useful": .number("\(source.useful)"),
                    ]
                })
        },
        RPCMethod(
            "starling_peerBans", [],
            "The banned nodes and addresses, with the offence and the end of the ban; the ban that ends first is first."
        ) { (context, _) async throws(RPCError) in .array(try await context.snapshot().node.bans.map { .ban($0) }) },
    ]
}
