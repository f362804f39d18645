/// Restarts nodes one at a time.
///
/// The cluster stores a node's new settings only after the node has taken part in the chain with them.
struct RollingRestart {
    typealias Node = ControlReply.Node

    let steps: MembershipSteps
    let before: ValidatorCensus
    let changes: NodeSettings

    private var isUpgrade: Bool { changes != NodeSettings() }

    /// - Parameter state: receives a description of the state after a failure.
    func run(_ nodes: [Node], _ state: inout String) async throws(ClusterError) {
        var done: [Node] = []
        var unproven: [Node] = []
        do throws(ClusterError) {
            for node in nodes {
                unproven.append(node)
                let (old, new) = settings(of: node)
                try await steps.restart(node.name, with: new, fallback: old)
                try await steps.checkSigning(node, before)
                // A halted chain can't prove that a node takes part, and the remaining restarts may be what resumes it.
                if before.isHalted, done.isEmpty, node.name != nodes.last?.name, try await steps.census().isHalted {
                    continue
                }
                while let next = unproven.first {
                    try await prove(next)
                    done.append(unproven.removeFirst())
                }
            }
        } catch {
            var outcomes: [String] = []
            for node in unproven { outcomes.append(await rollBack(node)) }
            state =
                (outcomes + [done.isEmpty ? "no other node was restarted" : "completed: \(MembershipChange.list(done))"])
                .joined(separator: "; ")
            throw error
        }
    }

    private func settings(of node: Node) -> (old: NodeSettings, new: NodeSettings) {
        let old = before.settings(of: node)
        var new = old
        new.options += changes.options
        new.executable = changes.executable ?? old.executable
        return (old, new)
    }

    private func prove(_ node: Node) async throws(ClusterError) {
        let census = try await steps.census()
        let lacksQuorum = !before.hasQuorum && !census.hasQuorum
        if lacksQuorum, isUpgrade { try census.checkVote() }
        if !isUpgrade, lacksQuorum || before.emptyBlockPeriod != nil {
            steps.report("\(node.name): no block is due, so its participation isn't checked")
        } else {
            try await steps.awaitParticipation(of: node)
        }
        try steps.configure(node.name, settings(of: node).new, fallback: nil)
    }

    /// Restores a node's previous settings if possible, and returns a description of its resulting state.
    private func rollBack(_ node: Node) async -> String {
        let (old, new) = settings(of: node)
        guard new != old || steps.isInterrupted() else {
            try? steps.configure(node.name, old, fallback: nil)
            return "\(node.name) keeps its settings, and may be down"
        }
        steps.report("\(node.name): rolling back")
        // The new settings are the last resort, because an earlier binary refuses a database that the new one has
        // migrated.
        for (settings, words) in [
            (old, "its previous settings again"), (new, "the new settings, because the previous ones fail"),
        ] {
            do throws(ClusterError) {
                try await steps.undoing.restart(node.name, with: settings, fallback: old)
                try steps.configure(node.name, settings, fallback: nil)
                return "\(node.name) runs with \(words)"
            } catch {
                steps.report("\(error)")
                let current = try? steps.cluster.ask(ControlRequest(.status)).nodes.first { $0.name == node.name }
                guard new != old, current?.note != nil else { break }
            }
        }
        try? steps.configure(node.name, old, fallback: nil)
        return "\(node.name) has its previous settings, and may be down"
    }
}
