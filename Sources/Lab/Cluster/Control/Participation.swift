import StarlingJSONRPC

/// Looks for evidence that a node takes part in the chain: a new block that both it and another node have.
///
/// If the node is a validator of Clique, QBFT or proof of stake, it must also have proposed that block.
struct Participation {
    private let node: ControlReply.Node
    private let client: RPCClient?
    private let consensus: ConsensusName
    private let isValidator: Bool
    /// The next block to inspect.
    private var next: UInt64

    init(of node: ControlReply.Node, _ census: ValidatorCensus) {
        self.node = node
        client = node.client
        consensus = census.consensus
        isValidator = census.isValidator(node)
        // The node's previous process may have proposed the very next block.
        next = (census.nodes.compactMap(\.height).max() ?? 0) + 2
    }

    private var mustPropose: Bool {
        isValidator && [.clique, .qbft, .other(NewGenesis.proofOfStake)].contains(consensus)
    }

    var goal: String { mustPropose ? "proposing blocks" : "following new blocks" }

    /// Returns the number of the block that proves participation; nil if there is none yet.
    mutating func evidence(in status: ControlReply) async -> UInt64? {
        let others = ValidatorCensus(status: status).online.filter { $0.name != node.name }
        guard let client, let witness = (others.max { $0.height ?? 0 < $1.height ?? 0 } ?? node).client else {
            return nil
        }
        while let block = await block(at: witness), let hash = block["hash"]?.string,
            await self.block(at: client)?["hash"]?.string == hash
        {
            guard mustPropose else { return next }
            let proposer =
                consensus == .clique
                ? (try? await witness.call("clique_getSnapshotAtHash", [hash]))?.json["recents"]?["\(next)"]
                : block["miner"]
            if proposer?.string?.lowercased() == node.validator?.lowercased() { return next }
            next += 1
        }
        return nil
    }

    private func block(at client: RPCClient) async -> JSON? {
        try? await client.call("eth_getBlockByNumber", json: [.quantity(next), false]).json
    }
}
