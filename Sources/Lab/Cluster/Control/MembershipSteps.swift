import Foundation
import StarlingJSONRPC

/// The steps of a `MembershipChange`. Each returns once its effect has been observed.
struct MembershipSteps {
    let cluster: ControlClient
    /// The seconds that each step may take; nil for a default that allows for the block time.
    var timeout: Double?
    var isInterrupted: () -> Bool
    var report: (String) -> Void
    /// The seconds between the blocks of an idle chain, if that exceeds the block time.
    var emptyBlockPeriod: UInt64?

    /// A copy for rollbacks, which neither Ctrl-C nor a short `--timeout` interrupts.
    var undoing: MembershipSteps {
        MembershipSteps(
            cluster: cluster, timeout: nil, isInterrupted: { false }, report: report, emptyBlockPeriod: emptyBlockPeriod
        )
    }

    func census() async throws(ClusterError) -> ValidatorCensus {
        // Retries, because a node may be busy or may have exited since its last poll, and polls of different ages can
        // make all nodes seem cut off.
        for _ in 0..<10 {
            let status = try cluster.ask(ControlRequest(.status))
            if let census = try? await ValidatorCensus.take(status),
                !census.online.isEmpty || census.nodes.allSatisfy({ $0.height == nil })
            {
                return census
            }
            try? await Task.sleep(for: .seconds(1))
        }
        return try await .take(cluster.ask(ControlRequest(.status)))
    }

    var highestBlock: UInt64 {
        get throws(ClusterError) {
            let status = try cluster.ask(ControlRequest(.status))
            return status.highestBlock ?? status.nodes.compactMap(\.height).max() ?? 0
        }
    }

    /// - Parameter fallback: the settings with which the cluster starts the node again if this command is killed.
    func stop(_ name: String, fallback: NodeSettings) async throws(ClusterError) {
        try configure(name, fallback, fallback: fallback)
        _ = try cluster.ask(ControlRequest(.stop, nodes: [name]))
        try await wait(on: name, toBe: "stopped") { node, _ in node.pid == nil && node.state != .stopping }
    }

    /// - Parameter fallback: nil once the settings are proven.
    func configure(_ name: String, _ settings: NodeSettings, fallback: NodeSettings?) throws(ClusterError) {
        var request = ControlRequest(.configure, nodes: [name])
        request.settings = settings
        request.fallback = fallback
        _ = try cluster.ask(request)
    }

    func restart(_ name: String, with settings: NodeSettings, fallback: NodeSettings) async throws(ClusterError) {
        try await stop(name, fallback: fallback)
        try configure(name, settings, fallback: fallback)
        try await catchUp(name, with: try cluster.ask(ControlRequest(.start, nodes: [name])))
    }

    func catchUp(_ name: String, with status: ControlReply) async throws(ClusterError) {
        let others = status.nodes.filter { $0.name != name }.compactMap(\.height)
        let node = try await wait(on: name, toBe: "in sync") { node, _ in
            node.state == .up && node.height ?? 0 >= others.max() ?? 0 && (others.isEmpty || node.peers != 0)
        }
        report("\(name): up at block \(node.height ?? 0)")
    }

    /// Throws if a validator reports that it doesn't seal blocks.
    ///
    /// The check is skipped under proof of stake, where no execution client seals.
    func checkSigning(_ node: ControlReply.Node, _ census: ValidatorCensus) async throws(ClusterError) {
        guard node.validator != nil, census.status.consensus != NewGenesis.proofOfStake,
            (try? await node.client?.call("starling_status"))?.json["sealing"] == .bool(false)
        else { return }
        throw .control("\(node.name) doesn't use its validator key; see \(census.status.folder)/\(node.name).log")
    }

    func awaitParticipation(of node: ControlReply.Node) async throws(ClusterError) {
        var participation = Participation(of: node, try await census())
        let goal = participation.goal
        let advice =
            emptyBlockPeriod == nil ? "" : "; the chain skips empty blocks, so send transactions to shorten this"
        report("\(node.name): waiting until it is \(goal)\(advice)")
        var block: UInt64?
        try await wait(on: node.name, toBe: goal) { _, status in
            block = await participation.evidence(in: status)
            return block != nil
        }
        report("\(node.name): \(goal), seen at block \(block ?? 0)")
    }

    /// Waits until an online node that isn't in `names` has reached a block number.
    func awaitBlock(_ number: UInt64, without names: [String], toBe goal: String) async throws(ClusterError) {
        guard let name = names.first else { return }
        try await wait(on: name, toBe: goal, mayBeDead: true) { _, status in
            let staying: [ControlReply.Node] = ValidatorCensus(status: status).online.filter {
                !names.contains($0.name)
            }
            return ChainCopies(heads: staying.map(\.height)).include(block: number)
        }
    }

    /// Waits until other online nodes have the last finalized block of each of these nodes. An equal height isn't enough,
    /// because they may be on another branch.
    func awaitFinalized(of names: [String]) async throws(ClusterError) {
        for node in try cluster.ask(ControlRequest(.status)).nodes where names.contains(node.name) {
            guard let block = node.finalized else { continue }
            let goal =
                "safe to remove (no other node has its finalized block \(block.number); start it, or use --force to lose that)"
            try await wait(on: node.name, toBe: goal, mayBeDead: true) { _, status in
                for other in ValidatorCensus(status: status).online where !names.contains(other.name) {
                    let found = try? await other.client?.call(
                        "eth_getBlockByNumber", json: [.quantity(block.number), false])
                    if found?.json["hash"]?.string == block.hash { return true }
                }
                return false
            }
        }
    }

    /// Casts the vote on every running validator, waits until they have the new validator set, and discards the votes.
    func vote(_ ballot: Ballot, on node: ControlReply.Node, adds: Bool) async throws(ClusterError) {
        let address = node.validator?.lowercased() ?? ""
        let goal = adds ? "voted in" : "voted out"
        report("\(node.name): waiting to be \(goal)")
        var voters: [String: RPCClient] = [:]
        var failure: ClusterError?
        do throws(ClusterError) {
            try await wait(on: node.name, toBe: goal, mayBeDead: !adds) { _, status in
                var outcomes: [Bool] = []
                for voter in status.nodes where voter.validator != nil && voter.height != nil {
                    guard let client = voters[voter.name] ?? voter.client else { continue }
                    voters[voter.name] = client
                    _ = try? await client.call(ballot.propose, [address], flag: adds)
                    guard voter.condition == nil else { continue }
                    let quorum = await ValidatorQuorum.request(ballot.consensus, from: client)
                    outcomes.append(quorum?.validators.contains(address) == adds)
                }
                return Set(outcomes) == [true]
            }
        } catch {
            failure = error
        }
        for client in voters.values { _ = try? await client.call(ballot.discard, [address]) }
        if let failure { throw failure }
        report("\(node.name): \(goal)")
    }

    @discardableResult
    private func wait(
        on name: String, toBe goal: String, mayBeDead: Bool = false,
        until isDone: (ControlReply.Node, ControlReply) async -> Bool
    ) async throws(ClusterError) -> ControlReply.Node {
        let start = Date()
        while true {
            let status = try cluster.ask(ControlRequest(.status))
            guard let node = status.nodes.first(where: { $0.name == name }), !node.isRemoved else {
                throw .control("\(name) was removed")
            }
            guard !isInterrupted() else { throw .control("interrupted") }
            if await isDone(node, status) { return node }
            if let note = node.note, !mayBeDead {
                throw .control("\(name) died: \(note); see \(status.folder)/\(name).log")
            }
            // Each validator casts its vote in a block of its own.
            let limit =
                timeout
                ?? max(120, 4 * Double(status.nodes.count) * Double(max(status.blockTime ?? 0, emptyBlockPeriod ?? 0)))
            guard -start.timeIntervalSinceNow < limit, (try? await Task.sleep(for: .milliseconds(250))) != nil else {
                let state = status.stall.map { "\($0)" } ?? "state: \(node.condition ?? node.state.rawValue)"
                throw .control(
                    "\(name) isn't \(goal) after \(Int(-start.timeIntervalSinceNow)) s (\(state)); see 'cluster status', or set a longer --timeout"
                )
            }
        }
    }
}
