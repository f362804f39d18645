import StarlingBlocks
import StarlingFaults
import StarlingFiles
package import StarlingLab
import StarlingSansIO

/// Applies a `ChainControl` to a running cluster, from another terminal.
package struct ChainChange {
    private let client: ControlClient

    package init(_ client: ControlClient) { self.client = client }

    /// Returns the result for the user, once every node that responds shows the effect.
    ///
    /// - Parameter waiting: receives what the change waits for.
    package func apply(_ control: ChainControl, waiting: (String) -> Void) async throws -> String {
        let first = try client.ask(ControlRequest(.status))
        let network = ControlRun.Network(
            consensus: first.consensus ?? "", genesis: try ClusterRecord.storedGenesis(in: first.folder),
            faucet: DevAccounts.key(DevAccounts.count - 1), makesBlocks: first.blockTime != 0,
            ownCount: first.names.ownCount)
        var run = ControlRun(control, network)
        let poller = NodePoller(first, readsDetails: false)
        let nodeOperator = ChainOperator(first.nodes.prefix(first.names.ownCount).map(\.client)) { [client] in
            try client.ask($0)
        }
        let patience = 60 + 4 * Double(first.blockTime ?? 0)
        let start = ContinuousClock.now
        while true {
            var status = try client.ask(ControlRequest(.status))
            // The poller has no client for a node that is added meanwhile.
            status.nodes.removeAll { node in !first.nodes.contains { $0.name == node.name } }
            let survey = await poller.survey(status, asking: run.questions)
            let second = (ContinuousClock.now - start).inSeconds
            switch run.advance(survey, at: second) {
            case .done(let result): return result
            case .failed(let reason): throw Misstatement(reason)
            case .actions(let actions): try await perform(actions, by: nodeOperator, names: first.nodes.map(\.name))
            case .waiting(let subject):
                guard second < patience else {
                    let caution = run.hasOrdered ? ". The change may still take effect, so don't repeat it" : ""
                    throw Misstatement(
                        "waited \(Int(patience)) s for \(subject)\(caution); see '\(ProgramName.invoked) cluster status'"
                    )
                }
                if second >= 2 { waiting(subject) }
                try await Task.sleep(for: .milliseconds(second < 0.2 ? 10 : 100))
            }
        }
    }

    private func perform(
        _ actions: [(node: Int, NodeAction.Operation)], by nodeOperator: ChainOperator, names: [String]
    ) async throws {
        for (node, operation) in actions {
            do { try await nodeOperator.perform(operation, at: node) } catch {
                throw error is ClusterError ? error : Misstatement("\(names[node]): \(error)")
            }
        }
    }
}
