import StarlingFaults
import StarlingJSONRPC

/// A cluster's nodes together with its current validator set, to decide whether a change leaves a quorum.
struct ValidatorCensus {
    typealias Node = ControlReply.Node

    let status: ControlReply
    /// Nil unless a node reports the validator set.
    var quorum: ValidatorQuorum?
    /// The seconds between empty blocks; nil if the chain doesn't skip them.
    var emptyBlockPeriod: UInt64?

    var consensus: ConsensusName { ConsensusName(title: status.consensus ?? "") }
    var nodes: [Node] { status.nodes.prefix(status.names.ownCount).filter { !$0.isRemoved } }

    /// The nodes that respond, without those that are cut off from the others.
    var online: [Node] {
        let hasLinks = nodes.contains { $0.peers ?? 0 > 0 }
        return nodes.filter {
            $0.height != nil && $0.condition != ClusterHealth.Condition.cutOff.rawValue && !(hasLinks && $0.peers == 0)
        }
    }

    /// Whether the cluster knows the rules of the consensus, and its current quorum.
    var knowsRules: Bool { quorum != nil && isBuiltIn }
    private var isBuiltIn: Bool { [.clique, .qbft].contains(consensus) }
    var hasQuorum: Bool { online.count(where: isValidator) >= quorum?.needed ?? 1 }
    var isHalted: Bool { !hasQuorum || status.stall != nil && emptyBlockPeriod == nil }

    static func take(_ status: ControlReply) async throws(ClusterError) -> ValidatorCensus {
        var census = ValidatorCensus(status: status)
        let responding = census.online.isEmpty ? census.nodes.filter { $0.height != nil } : census.online
        guard let node = responding.max(by: { $0.height ?? 0 < $1.height ?? 0 }), let client = node.client else {
            return census
        }
        census.quorum = await .request(census.consensus, from: client)
        guard census.quorum != nil || !census.isBuiltIn else {
            throw .control("\(node.name) doesn't report the validator set; try again")
        }
        census.emptyBlockPeriod = quantity(
            (try? await client.call("starling_status"))?.json["emptyBlockPeriod"]?.string)
        return census
    }

    func isValidator(_ node: Node) -> Bool {
        node.validator.map { quorum?.validators.contains($0.lowercased()) ?? true } ?? false
    }

    /// The indices of the validator nodes; nil if the consensus elects validators, and no node has reported the set.
    var validatorIndices: Set<Int>? {
        guard quorum != nil || Ballot.isUnneeded(status) else { return nil }
        // Under proof of stake, go-ethereum proposes blocks without a key.
        let hasExternalProposer = status.consensus == NewGenesis.proofOfStake
        return Set(
            status.nodes.indices.filter {
                $0 < status.names.ownCount
                    ? !status.nodes[$0].isRemoved && isValidator(status.nodes[$0]) : hasExternalProposer
            })
    }

    /// The validator set and its quorum, in one line.
    var summary: String {
        guard let indices = validatorIndices else { return "Validators: unknown, because no node reports them" }
        let line = "Validators: " + (indices.isEmpty ? "none of these nodes" : status.names.text(indices))
        guard let quorum, let needed = quorum.needed else { return line }
        let absent = quorum.validators.count - indices.count
        return line + (absent > 0 ? ", and \(absent) without a node here" : "")
            + " (\(consensus) needs \(needed) of \(quorum.validators.count))"
    }

    func isOnline(_ node: Node) -> Bool { online.contains { $0.name == node.name } }

    /// Whether a node follows the chain, and so can sign. One that is behind may have a full disk, or be on another
    /// branch.
    private func isCurrent(_ node: Node) -> Bool {
        isOnline(node) && node.state == .up && node.condition != ClusterHealth.Condition.behind.rawValue
    }

    func settings(of node: Node) -> NodeSettings {
        zip(status.nodes, status.settings ?? []).first { $0.0.name == node.name }?.1 ?? NodeSettings()
    }

    /// Throws unless the validators can produce the blocks that carry a vote.
    func checkVote() throws(ClusterError) {
        guard hasQuorum else {
            throw .control("too few validators are online to produce blocks; \(remedy(among: nodes))")
        }
    }

    /// Throws if the chain couldn't continue without these nodes.
    func checkRemoval(of names: [String], skipsVote: Bool) throws(ClusterError) {
        let staying = nodes.filter { !names.contains($0.name) }
        let leaving = nodes.filter { names.contains($0.name) && isValidator($0) }
        guard staying.contains(where: isValidator) else {
            throw .control("no validator would remain; add one with 'cluster add --validator', or use 'cluster down'")
        }
        guard staying.contains(where: isOnline) else {
            throw .control(
                "no other node is online, so this may be the only copy of the chain; \(remedy(among: staying))")
        }
        // Without a quorum rule, one node can have extended the chain alone.
        if !knowsRules, !skipsVote, let unknown = status.unknownHeads?.first(where: names.contains) {
            throw .control(
                "\(unknown) hasn't responded yet, and may have blocks that the others lack; start it, or use --force to lose them"
            )
        }
        guard !leaving.isEmpty else { return }
        if knowsRules, !skipsVote { try checkVote() }
        // The cluster can't vote in a custom consensus, so its validators and its quorum stay as the node reports them.
        let after = quorum.map {
            isBuiltIn
                ? ValidatorQuorum(consensus, validators: $0.validators.dropLast(skipsVote ? 0 : leaving.count)) : $0
        }
        // Removing only offline validators halts nothing as long as the others can return, so in that case the
        // remaining validators count even if they are offline.
        let left = (leaving.contains(where: isOnline) ? staying.filter(isCurrent) : staying).count(where: isValidator)
        guard status.consensus != NewGenesis.proofOfStake || 3 * left >= 2 * staying.count(where: isValidator) else {
            throw .control(
                "finality would stall, because it needs two thirds of the validators; \(remedy(among: staying))")
        }
        let needed = after?.sufficient ?? after?.needed ?? 1
        guard left < needed else { return }
        let need = after.map { "\(needed) of \($0.validators.count) validators" } ?? "a validator"
        throw .control(
            "the chain would halt: \(consensus) would need \(need), with \(left) available; \(remedy(among: staying))")
    }

    /// Throws if the remaining nodes have pruned the old blocks, and a node in `names` may still have them.
    ///
    /// - Parameter hasHistory: whether a node has block 1; nil if it doesn't respond.
    func checkHistory(without names: [String], hasHistory: (Node) async -> Bool?) async throws(ClusterError) {
        let staying = online.filter { !names.contains($0.name) && $0.height ?? 0 > 0 }
        guard !staying.isEmpty else { return }
        for node in staying where await hasHistory(node) == true { return }
        for node in nodes where names.contains(node.name) {
            guard await hasHistory(node) != false else { continue }
            throw .control(
                "no other online node has the old blocks, which \(node.name) may have; "
                    + "first add a node that doesn't prune, or use --force to lose them")
        }
    }

    static func hasHistory(_ node: Node) async -> Bool? {
        do {
            return try await node.client?.call("eth_getBlockByNumber", ["0x1"], flag: false).json["hash"] != nil
        } catch {
            return error is RPCClient.Failure ? false : nil
        }
    }

    private func remedy(among nodes: [Node]) -> String {
        let offline = nodes.filter { isValidator($0) && !isCurrent($0) }.map(\.name)
        return offline.isEmpty
            ? "first add one with 'cluster add --validator'"
            : "first bring back \(offline.joined(separator: ", ")) (see 'cluster status')"
    }
}
