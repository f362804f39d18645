import Consensus
import Faults
import Foundation
import Links
import NodeRPC

/// Adds, removes and restarts the nodes of a running cluster. It runs in the user's terminal, so the supervisor never waits for
/// a sync or a vote.
package struct MembershipChange {
    private let cluster: ControlClient
    /// The seconds that each step may take; nil for a default that allows for the block time.
    private let timeout: Double?
    private let report: (String) -> Void

    package init(_ cluster: ControlClient, timeout: Double?, report: @escaping (String) -> Void) {
        self.cluster = cluster
        self.timeout = timeout
        self.report = report
    }

    /// Returns when the new node has caught up, and has been voted in if it is a validator.
    package func add(_ settings: NodeSettings) async throws(ClusterError) {
        let before = try status(changingPeers: true)
        let ballot = settings.isValidator ? try Ballot(before, remedy: "remove --validator") : nil
        var request = ControlRequest(.add)
        request.settings = settings
        let reply = try cluster.ask(request)
        let node = reply.nodes[reply.names.ownCount - 1]
        report("\(node.name): added, \(node.rpc)")
        try await catchUp(node.name, with: before)
        if let ballot { try await vote(ballot, on: node, adds: true) }
    }

    /// - Parameter skipsVote: whether to leave the nodes' keys in the validator set.
    package func remove(_ names: [String], skipsVote: Bool) async throws(ClusterError) {
        let before = try status(changingPeers: true)
        guard before.nodes.contains(where: { $0.validator != nil && !names.contains($0.name) }) else {
            throw .control("no validator would remain; add one with 'cluster add --validator', or use 'cluster down'")
        }
        for node in before.nodes where names.contains(node.name) {
            if node.validator != nil, !skipsVote, let ballot = try Ballot(before, remedy: Self.forceRemedy) {
                try await vote(ballot, on: node, adds: false)
            }
            _ = try cluster.ask(ControlRequest(.remove, nodes: [node.name]))
            report("\(node.name): removed")
        }
    }

    /// Restarts one node at a time, and stops at the first that doesn't catch up. If that node has died, its settings are restored.
    package func restart(_ names: [String], with changes: NodeSettings) async throws(ClusterError) {
        let before = try status(changingPeers: false)
        for (name, old) in zip(before.nodes.map(\.name), before.settings ?? []) where names.contains(name) {
            var new = old
            new.options += changes.options
            new.executable = changes.executable ?? old.executable
            _ = try cluster.ask(ControlRequest(.stop, nodes: [name]))
            try await wait(on: name, toBe: "stopped") { node, _ in node.state == "stopped" }
            if new != old { try configure(name, new) }
            do throws(ClusterError) {
                try await catchUp(name, with: try cluster.ask(ControlRequest(.start, nodes: [name])))
            } catch {
                guard new != old,
                    try status(changingPeers: false).nodes.contains(where: { $0.name == name && $0.pid == nil })
                else { throw error }
                try configure(name, old)
                throw .control("\(error). 'cluster start \(name)' starts it with its previous settings")
            }
        }
    }

    private func configure(_ name: String, _ settings: NodeSettings) throws(ClusterError) {
        var request = ControlRequest(.configure, nodes: [name])
        request.settings = settings
        _ = try cluster.ask(request)
    }

    private static let forceRemedy: String = "'cluster remove --force' removes a node without a vote"

    private func status(changingPeers: Bool) throws(ClusterError) -> ControlReply {
        let status = try cluster.ask(ControlRequest(.status))
        guard let topology = status.topology else {
            throw .control("an earlier release runs this cluster; stop it, and resume it with this binary")
        }
        guard !changingPeers || topology == NetworkShape.discovery.description else {
            throw .control("--topology \(topology) has a fixed set of nodes; create the cluster without --topology")
        }
        return status
    }

    private func catchUp(_ name: String, with status: ControlReply) async throws(ClusterError) {
        let others = status.nodes.filter { $0.name != name }.compactMap(\.height)
        let node = try await wait(on: name, toBe: "in sync") { node, _ in
            node.state == "up" && node.height ?? 0 >= others.max() ?? 0 && (others.isEmpty || node.peers != 0)
        }
        report("\(name): up at block \(node.height ?? 0)")
    }

    /// Has all running validators vote until each of them has the new set, and then discards their votes.
    private func vote(_ ballot: Ballot, on node: ControlReply.Node, adds: Bool) async throws(ClusterError) {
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
            failure = adds ? error : .control("\(error). \(Self.forceRemedy)")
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
            if await isDone(node, status) { return node }
            if let note = node.note, !mayBeDead { throw .control("\(name) died: \(note); see 'cluster logs \(name)'") }
            // Each validator casts its vote in a block of its own.
            let limit = timeout ?? max(120, 4 * Double(status.nodes.count) * Double(status.blockTime ?? 0))
            guard -start.timeIntervalSinceNow < limit, (try? await Task.sleep(for: .milliseconds(250))) != nil else {
                let state = status.stall.map { "\($0)" } ?? "state: \(node.condition ?? node.state)"
                throw .control(
                    "\(name) isn't \(goal) after \(Int(-start.timeIntervalSinceNow)) s (\(state)); see 'cluster status', or set a longer --timeout"
                )
            }
        }
    }

    /// The JSON-RPC methods with which validators vote.
    private struct Ballot {
        let consensus: ConsensusName
        var propose: String { consensus == .clique ? "clique_propose" : "qbft_proposeValidatorVote" }
        var discard: String { consensus == .clique ? "clique_discard" : "qbft_discardValidatorVote" }

        /// Nil if the consensus needs no vote. Throws if the cluster can't change its validators.
        init?(_ status: ControlReply, remedy: String) throws(ClusterError) {
            let title = status.consensus ?? ""
            if [NewGenesis.proofOfStake, ProofOfWork.title].contains(title) { return nil }
            consensus = ConsensusName(title: title)
            guard [.clique, .qbft].contains(consensus) else {
                throw .control("the cluster can't change the validators of the consensus \(title); \(remedy)")
            }
        }
    }
}
