package import StarlingJSONRPC
import StarlingKeyValue
import StarlingStorage

extension RPCMethod {
    package static let ethChain: [RPCMethod] = [
        RPCMethod(
            "eth_config", [],
            "Returns the configuration of the current, next and last known fork: "
                + "blob schedule, fork id, precompiles and system contracts (EIP-7910)."
        ) { (chain, _) throws(RPCError) in
            let (genesis, time) = (try chain.header(.number(0)), try chain.head().timestamp)
            let forks = ForkRules(chain.config, genesis)
            let next = forks.times.first { $0 > time }
            return [
                "current": forks.json(at: forks.times.last { $0 <= time } ?? 0),
                "next": .optional(next) { forks.json(at: $0) },
                "last": .optional(next.flatMap { _ in forks.times.last }) { forks.json(at: $0) },
            ]
        },
        RPCMethod(
            "eth_capabilities", [],
            "Returns the head, and the oldest block for which state, proofs, blocks, "
                + "receipts and logs are available. Data that is pruned to a window has a `deleteStrategy`."
        ) { (context, _) async throws(RPCError) in
            let history = context.node.profile.history
            return try await context.read { (chain) throws(RPCError) in try chain.capabilities(history: history) }
        },
        RPCMethod("eth_coinbase", [], "Returns the node's validator address, or an error if it doesn't produce blocks.")
        {
            (context, _) async throws(RPCError) in
            guard let producer = await context.node.development?.nextBlock.feeRecipient ?? context.node.profile.producer
            else {
                throw .failed("this node doesn't produce blocks")
            }
            return .data(producer)
        },
    ]
}

extension ChainReader {
    /// - Parameter history: the number of newest blocks that keep their bodies and receipts; nil for all.
    fileprivate func capabilities(history: UInt64?) throws(RPCError) -> JSON {
        let (head, state) = (try head(), try load { () throws(StorageError) in try store.stateHead() })
        let oldest = try load { () throws(StorageError) in try ChainHistory(store).firstCompleteBlock() }
        let blocks = Self.resource(from: oldest > head.number ? nil : oldest, window: history == .max ? nil : history)
        return [
            "head": ["number": .quantity(head.number), "hash": .data(head.hash)],
            "state": Self.resource(from: state?.rowsFrom, window: store.statesKept == .max ? nil : store.statesKept),
            "tx": blocks, "logs": blocks,
            "receipts": blocks, "blocks": blocks,
            "stateproofs": Self.resource(from: state?.triesFrom, window: StateHead.triesKept),
        ]
    }

    /// - Parameter oldest: the oldest block for which the resource is available; nil if there is none.
    private static func resource(from oldest: UInt64?, window: UInt64?) -> JSON {
        guard let oldest else { return ["disabled": true] }
        var members = [JSON.Member("disabled", false), JSON.Member("oldestBlock", .quantity(oldest))]
        if let window {
            members.append("deleteStrategy", ["type": "window", "retentionBlocks": .quantity(window)])
        }
        return .object(members)
    }
}
