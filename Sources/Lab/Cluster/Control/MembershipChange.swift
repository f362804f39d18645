import Foundation
import StarlingFaults
import StarlingVirtualNetwork

/// Adds, removes and restarts the nodes of a running cluster.
///
/// A step that fails is rolled back, and the error describes the resulting state. The change runs in the process of the
/// user's command, so the supervisor never waits for a sync or a vote.
package struct MembershipChange {
    typealias Node = ControlReply.Node

    private static let unchanged: String = "Nothing was changed"
    private let base: MembershipSteps

    /// - Parameter timeout: the seconds that each step may take; nil for a default that allows for the block time.
    package init(
        _ cluster: ControlClient, timeout: Double?, isInterrupted: @escaping () -> Bool,
        report: @escaping (String) -> Void
    ) {
        base = MembershipSteps(cluster: cluster, timeout: timeout, isInterrupted: isInterrupted, report: report)
    }

    /// Adds a node, and waits until it has caught up and, if it is a validator, has proposed a block.
    ///
    /// - Parameter own: its settings, in addition to those that all other nodes share.
    package func add(_ own: NodeSettings) async throws(ClusterError) {
        try await perform(changingPeers: true) { (steps, before, state) throws(ClusterError) in
            let shared = SharedSettings(before.status.settings ?? [])
            let settings = shared.applied(to: own)
            let plain = shared.applied(to: NodeSettings(isValidator: true))
            let ballot = settings.isValidator ? try Ballot(before.status, remedy: "remove --validator") : nil
            if ballot != nil || settings.isValidator && before.online.isEmpty { try before.checkVote() }
            var request = ControlRequest(.add)
            request.settings = settings
            request.fallback = NodeSettings()
            request.fallback?.isRemoved = true
            let reply = try steps.cluster.ask(request)
            let node = reply.nodes[reply.names.ownCount - 1]
            steps.report("\(node.name): added, \(node.rpc)")
            for line in shared.notes(for: own) { steps.report("\(node.name): \(line)") }
            state = "\(node.name) isn't stored, so the cluster resumes without it"
            var cast: Ballot?
            do throws(ClusterError) {
                try await steps.catchUp(node.name, with: before.status)
                try await steps.checkSigning(node, before)
                cast = ballot
                if let ballot {
                    state =
                        "\(node.name) remains in the cluster, and may be a validator; 'cluster remove \(node.name)' removes it"
                    try steps.configure(node.name, settings, fallback: plain)
                    try await steps.vote(ballot, on: node, adds: true)
                }
                if settings.isValidator { try await steps.awaitParticipation(of: node) }
                try steps.configure(node.name, settings, fallback: nil)
            } catch {
                do throws(ClusterError) {
                    try await withdraw(node, after: cast, with: plain, steps.undoing)
                    state = "\(node.name) was removed again"
                } catch {
                    steps.report("the rollback failed: \(error)")
                }
                throw error
            }
        }
    }

    private func withdraw(_ node: Node, after ballot: Ballot?, with plain: NodeSettings, _ steps: MembershipSteps)
        async throws(ClusterError)
    {
        steps.report("\(node.name): rolling back")
        if let ballot {
            // The node restarts as a validator and is voted out: the quorum may already need it, and a block in flight
            // may still carry the deciding vote.
            try await steps.restart(node.name, with: plain, fallback: plain)
            try await steps.awaitParticipation(of: node)
            try await steps.vote(ballot, on: node, adds: false)
        }
        _ = try steps.cluster.ask(ControlRequest(.remove, nodes: [node.name]))
    }

    /// Removes nodes. Their databases are deleted last, once the chain is known to continue without them.
    ///
    /// - Parameter skipsVote: whether to leave the nodes' keys in the validator set.
    package func remove(_ names: [String], skipsVote: Bool) async throws(ClusterError) {
        try await perform(changingPeers: true) { (steps, first, state) throws(ClusterError) in
            try first.checkRemoval(of: names, skipsVote: skipsVote)
            let before = try await endCandidacies(of: names, steps, first)
            try before.checkRemoval(of: names, skipsVote: skipsVote)
            if !skipsVote { try await before.checkHistory(without: names, hasHistory: ValidatorCensus.hasHistory) }
            let validators = Self.offlineFirst(names, before).filter(before.isValidator)
            let remedy = "--force removes a validator without a vote, if the chain continues without it"
            if !validators.isEmpty, !skipsVote, let ballot = try Ballot(before.status, remedy: remedy) {
                for (index, node) in validators.enumerated() {
                    state = "No node was removed, but \(Self.list(validators[...index])) may have been voted out"
                    try await steps.vote(ballot, on: node, adds: false)
                }
                state = "No node was removed, but the validators have voted out \(Self.list(validators))"
                if before.emptyBlockPeriod == nil {
                    try await steps.awaitBlock(steps.highestBlock + 2, without: names, toBe: "safe to remove")
                }
            } else if !before.knowsRules && !validators.isEmpty
                || validators.contains(where: before.isOnline) && before.emptyBlockPeriod == nil,
                !Ballot.isUnneeded(before.status)
            {
                try await tryRemoval(of: validators, steps, before, &state)
            }
            let highest = try steps.highestBlock
            try await steps.awaitBlock(
                highest, without: names, toBe: "safe to remove (no other node has block \(highest))")
            if !skipsVote { try await steps.awaitFinalized(of: names) }
            state = "The removal was requested, and may have happened; see 'cluster status'"
            _ = try steps.cluster.ask(ControlRequest(.remove, nodes: names))
            for name in names { steps.report("\(name): removed") }
        }
    }

    /// Withdraws any votes left by a killed `add` command, and returns a new census.
    ///
    /// Such votes could otherwise elect a node after its removal.
    private func endCandidacies(of names: [String], _ steps: MembershipSteps, _ census: ValidatorCensus)
        async throws(ClusterError) -> ValidatorCensus
    {
        let candidates = census.nodes.filter {
            names.contains($0.name) && $0.validator != nil && !census.isValidator($0)
        }
        guard !candidates.isEmpty, let ballot = try Ballot(census.status, remedy: "") else { return census }
        try census.checkVote()
        steps.report("\(Self.list(candidates)): not in the validator set; withdrawing any votes to join it")
        var quiet = steps
        quiet.report = { _ in }
        for node in candidates { try await quiet.vote(ballot, on: node, adds: false) }
        try await steps.awaitBlock(steps.highestBlock + 2, without: candidates.map(\.name), toBe: "voted out")
        return try await steps.census()
    }

    /// Tests a removal without a vote: stops the validators, and starts them again if the chain doesn't continue.
    private func tryRemoval(
        of validators: [Node], _ steps: MembershipSteps, _ before: ValidatorCensus, _ state: inout String
    ) async throws(ClusterError) {
        let running = validators.filter { $0.pid != nil }
        state = "No node was removed, but \(Self.list(validators)) may be stopped"
        do throws(ClusterError) {
            for node in running { try await steps.stop(node.name, fallback: before.settings(of: node)) }
            steps.report("waiting for blocks without \(Self.list(validators))")
            let goal =
                try steps.highestBlock
                + UInt64(before.nodes.count(where: before.isValidator)) + 1
            try await steps.awaitBlock(goal, without: validators.map(\.name), toBe: "safe to remove")
        } catch {
            for node in running { try? await steps.undoing.stop(node.name, fallback: before.settings(of: node)) }
            if (try? steps.cluster.ask(ControlRequest(.start, nodes: running.map(\.name)))) != nil {
                state = Self.unchanged
                for node in running { try? steps.configure(node.name, before.settings(of: node), fallback: nil) }
            }
            throw error
        }
    }

    /// Restarts nodes one at a time.
    ///
    /// If a node fails to take part in the chain again, it gets its previous settings back, and the change ends.
    package func restart(_ names: [String], with changes: NodeSettings) async throws(ClusterError) {
        try await perform(changingPeers: false) { (steps, before, state) throws(ClusterError) in
            try await RollingRestart(steps: steps, before: before, changes: changes).run(
                Self.offlineFirst(names, before), &state)
        }
    }

    /// Runs a change under a lock, because two changes that each preserve the quorum might break it together.
    ///
    /// - Parameter body: performs the change. It keeps its last argument up to date with a description of the state
    ///   that a failure would leave.
    private func perform(
        changingPeers: Bool, _ body: (MembershipSteps, ValidatorCensus, inout String) async throws(ClusterError) -> Void
    ) async throws(ClusterError) {
        var state = Self.unchanged
        do throws(ClusterError) {
            let lock = open(try status(changingPeers: changingPeers).folder, O_RDONLY | O_CLOEXEC)
            defer { close(lock) }
            var isFirstAttempt = true
            while try !acquire(lock) {
                if exchange(&isFirstAttempt, with: false) { base.report("waiting for another add, remove or restart") }
                guard !base.isInterrupted(), (try? await Task.sleep(for: .milliseconds(250))) != nil else {
                    throw .control("interrupted")
                }
            }
            let census = try await base.census()
            var steps = base
            steps.emptyBlockPeriod = census.emptyBlockPeriod
            try await body(steps, census, &state)
        } catch {
            throw .control("\(error). \(state).")
        }
    }

    /// Takes the lock on the cluster's directory, unless the cluster needs it to roll back the change of a killed
    /// command.
    private func acquire(_ lock: Int32) throws(ClusterError) -> Bool {
        guard flock(lock, LOCK_EX | LOCK_NB) == 0 else { return errno != EWOULDBLOCK }
        guard try status(changingPeers: false).hasUnprovenSettings == true else { return true }
        flock(lock, LOCK_UN)
        return false
    }

    private func status(changingPeers: Bool) throws(ClusterError) -> ControlReply {
        let status = try base.cluster.ask(ControlRequest(.status))
        guard let topology = status.topology else {
            throw .control("an earlier release runs this cluster; stop it, and resume it with this binary")
        }
        guard !changingPeers || topology == NetworkShape.discovery.description else {
            throw .control("--topology \(topology) has a fixed set of nodes; create the cluster without --topology")
        }
        return status
    }

    /// Offline nodes come first, because changing them can only add to the quorum.
    private static func offlineFirst(_ names: [String], _ census: ValidatorCensus) -> [Node] {
        let online = Set(census.online.map(\.name))
        let nodes = census.nodes.filter { names.contains($0.name) }
        return nodes.filter { !online.contains($0.name) } + nodes.filter { online.contains($0.name) }
    }

    static func list(_ nodes: some Sequence<Node>) -> String { nodes.map(\.name).joined(separator: ", ") }
}
