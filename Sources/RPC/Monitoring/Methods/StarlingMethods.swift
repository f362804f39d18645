import StarlingBlocks
import StarlingDiscovery
import StarlingEthNode
import StarlingGossip
package import StarlingJSONRPC
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingStorage

extension RPCMethod {
    /// Maximum number of blocks in a response.
    private static let maxArrivals: UInt64 = 1024
    /// Maximum number of peer events in a response.
    private static let maxDecisions: UInt64 = 2048

    package static let starling: [RPCMethod] = [
        RPCMethod(
            "starling_status", [],
            "Returns a node summary: name, network, head, peer count, pool size, sync state and uptime in seconds. "
                + "`period` is the block time in seconds, 0 if blocks are produced on demand, or null. "
                + "`emptyBlockPeriod` is the longer block time of an idle chain, or null. "
                + "`slotTime` is the slot time of a proof-of-stake cluster, or null. "
                + "`problems` lists the reasons why `GET /health` fails. "
                + "`waitingToSign` is true while a validator may not sign. `unknownFork` is a fork that "
                + "other nodes announce but this node's configuration lacks, or null. `reach` reports "
                + "inbound reachability (docs/guides/nat.md), and is null on loopback or behind a proxy."
        ) { (context, _) async throws(RPCError) in
            let (node, chain) = try await context.snapshot()
            let (status, profile) = (chain.status, context.node.profile)
            return [
                "name": .string(profile.clientID), "number": .quantity(status.head.number),
                "hash": .data(status.head.hash), "timestamp": .quantity(status.head.timestamp),
                "totalDifficulty": .quantity(status.head.totalDifficulty),
                "peers": .quantity(node.status.peerCount), "pending": .quantity(status.pendingCount),
                "queued": .quantity(status.queuedCount), "syncing": .bool(status.sync != nil),
                "network": .optional(profile.networkName) { .string($0) },
                "sealing": .bool(profile.isSealing), "waitingToSign": .bool(chain.stallFacts.awaitedEvidence != nil),
                "period": .optional(
                    profile.config.period(
                        after: status.head.number, time: status.head.timestamp, initial: profile.period)
                ) {
                    .quantity($0)
                },
                "emptyBlockPeriod": .optional(chain.stallFacts.emptyBlockPeriod) { .quantity($0) },
                "slotTime": .optional(profile.slotSeconds) { .quantity($0) },
                "uptime": .double((context.now() - node.status.startedAt).inSeconds),
                "unknownFork": .optional(chain.unknownFork) { .unknownFork($0) },
                "reach": .optional(node.reach) { .reach($0) },
                "problems": .array(
                    HealthCheck(node, chain, of: context.node, now: context.now()).reasons.map { .string($0) }),
            ]
        },
        RPCMethod(
            "starling_validators", [],
            "Returns the `validators` of the next block, the number `needed` online, and the number that is `sufficient` "
                + "whatever their weights; or null if the consensus names none."
        ) { (context, _) async throws(RPCError) in
            try await context.read { [validators = context.node.profile.validators] (chain) throws(RPCError) in
                .optional(validators(try chain.head(), chain.store)) {
                    [
                        "validators": .array($0.all.map { .data($0) }), "needed": .quantity($0.needed),
                        "sufficient": .quantity($0.sufficient),
                    ]
                }
            }
        },
        RPCMethod(
            "starling_transactionStatus", ["hash"],
            "Returns a transaction's `status`: pending, queued, parked, mined, replaced, dropped or unknown. "
                + "`reason`, `blockNumber` and `replacedBy` are null where they don't apply (docs/guides/transactions.md)."
        ) { (context, arguments) async throws(RPCError) in
            let hash: Hash32 = try arguments.hash(0)
            // The pool is read first, because a transaction leaves the pool only after its block is in the chain.
            let unmined: TransactionStatus? = await context.node.status(of: hash)
            return try await context.read { (chain) throws(RPCError) in
                let mined: MinedTransaction? = try chain.minedTransaction(hash, isUnmined: unmined != nil)
                return .transactionStatus(mined.map { .mined(block: $0.block.number) } ?? unmined)
            }
        },
        RPCMethod(
            "starling_capabilities", [],
            "Returns traffic per capability: message counts, uncompressed bytes and malformed messages. "
                + "`messages` has the totals and handling time of each type."
        ) { (context, _) async throws(RPCError) in
            let node: NodeSnapshot = try await context.snapshot().node
            return .array(node.capabilities.map { .capability($0, node.sockets.messages) })
        },
        RPCMethod(
            "starling_bandwidth", [],
            "Returns the upload limits, the bytes sent per traffic class including framing, "
                + "and the traffic that was delayed, was dropped or is queued."
        ) { (context, _) async throws(RPCError) in
            let node = try await context.snapshot().node
            return .bandwidth(node.upload, node.sockets.traffic)
        },
        RPCMethod(
            "starling_blockArrivals", ["count?"],
            "Returns when recent blocks first arrived (Unix time in milliseconds) and `from` which peer, oldest first."
        ) { (context, arguments) async throws(RPCError) in
            let count = min(try arguments.optionalCount(0) ?? 64, maxArrivals)
            let received = try await context.snapshot().chain.arrivals.filter { $0.received != nil }
            return .array(received.suffix(Int(count)).map { .arrival($0) })
        },
        RPCMethod(
            "starling_peerEvents", ["count?"],
            "Returns recent peer events, oldest first: dials, refusals, disconnects and score changes. "
                + "`reason` is human-readable, and `label` is the identifier used in metrics."
        ) { (context, arguments) async throws(RPCError) in
            let count = min(try arguments.optionalCount(0) ?? 256, maxDecisions)
            return .array(try await context.snapshot().node.journal.newest(Int(count)).map { .decision($0) })
        },
        RPCMethod(
            "starling_peerSources", [],
            "Returns node counts per discovery source: offered, dialable and on the right chain "
                + "since startup; current candidates; connected peers; and peers that have been useful."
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
            "starling_peerRefusals", [],
            "Returns the last 128 nodes that the admission policy refused, each with its latest reason, oldest first."
        ) { (context, _) async throws(RPCError) in
            .array(try await context.snapshot().node.refusals.map { .refusal($0) })
        },
        RPCMethod(
            "starling_peerBans", [],
            "Returns the banned nodes and IP addresses with the offence and expiry, earliest expiry first. The operator's have `manual`."
        ) { (context, _) async throws(RPCError) in
            let node = try await context.snapshot().node
            let bans =
                node.bans.map { ($0.until, JSON.ban($0)) } + node.manualBans.map { ($1, JSON.ban(of: $0, until: $1)) }
            return .array(bans.sorted { $0.0 < $1.0 }.map(\.1))
        },
        RPCMethod(
            "starling_peerStatus", ["node"],
            "Explains why a node is or isn't connected: its discovery, last dial, score, next dial and recent events."
        ) { (context, arguments) async throws(RPCError) in
            guard case .node(let id) = try await context.node.target(try arguments.text(0)) else {
                throw .invalidParameters("expected a node ID or URL, not an address")
            }
            return .peerReport(try await context.node.readKernel { PeerReport(of: id, in: $0) })
        },
        RPCMethod(
            "starling_discoveryTable", [],
            "Returns the nodes in the discovery table, with their log distance and the protocols in which they respond."
        ) { (context, _) async throws(RPCError) in
            guard let table = try await context.node.readKernel({ $0.discoveryTable }) else {
                throw .failed("discovery is off (--nodiscover)")
            }
            return .array(table.entries.map { .tableEntry($0, distance: table.localID.logDistance(to: $0.contact.id)) })
        },
    ]
}
