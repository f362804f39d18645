import ArgumentParser
import StarlingCluster
import StarlingCommandSupport
import StarlingFaults
import StarlingLab
import StarlingSansIO

extension ClusterCommand {
    struct Assert: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check assertions against a running cluster.",
            discussion: """
                Example: 'height >= 20 && agree && peers >= 3 within 30s'

                  height, final  number of the head, and of the latest finalized block
                  blocks         new blocks since the assertion started (for a lower limit, above the highest head)
                  lag            blocks behind the highest head
                  peers, pool    number of peers, and of transactions in the pool
                  up             number of nodes that respond
                  validators     number of nodes in the validator set
                  synced         number of nodes that have the state of a recent block
                  quorum         number of nodes that reach a quorum of validators
                  agree          no two nodes have different blocks at one height

                A comparison applies to every node that wasn't deliberately stopped or paused, or to the nodes in \
                parentheses: height(node1,4-6). Combine conditions with &&, || and !. With 'within', the condition \
                must become true in that time. With 'for', it must never be false in that time, and the nodes must \
                respond for most of it.

                Exit codes: 0 if all assertions pass, 1 if one fails, 2 if the cluster doesn't respond, 64 for a \
                syntax error.
                """)

        @Argument(help: "Assertions. They are evaluated concurrently.")
        var assertion: [String]

        @OptionGroup var report: JUnitOption
        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let start = ContinuousClock.now
            let verdicts: [Report.Verdict]
            do {
                verdicts = try await judge(ControlClient(folder: target.cluster ?? parent.datadir))
            } catch let error as ClusterError {
                _ = CleanExit.failure("cluster: \(error)")
                throw ExitCode(2)
            }
            for verdict in verdicts { print(verdict.line) }
            try report.write(verdicts, suite: "cluster", seconds: (ContinuousClock.now - start).inSeconds)
            guard verdicts.allSatisfy(\.holds) else { throw ExitCode.failure }
        }

        private func judge(_ client: ControlClient) async throws -> [Report.Verdict] {
            var status = try client.ask(ControlRequest(.status))
            let assertions = try assertion.map { text in
                do throws(Misstatement) {
                    return try Assertion(text, status.names)
                } catch {
                    throw ValidationError("'\(text.prefix(80))': \(error)")
                }
            }
            var watches = assertions.map { AssertionWatch($0, status.names) }
            let poller = NodePoller(status, readsDetails: assertions.contains(where: \.needsDetails))
            let (progress, start) = (ProgressLine(), ContinuousClock.now)
            let names = status.nodes.map(\.name)
            defer { progress.end() }
            while true {
                let second = (ContinuousClock.now - start).inSeconds
                let survey = await poller.survey(status)
                for index in watches.indices { watches[index].observe(survey, at: second) }
                guard let open = watches.first(where: { !$0.isDecided }) else { return watches.map(\.verdict) }
                if second >= 2 { progress.show("\(Int(second)) s: \(open.verdict.found.prefix(70))") }
                try await Task.sleep(for: .milliseconds(400))
                status = try client.ask(ControlRequest(.status))
                // A node that is added meanwhile would shift the indices of other clients.
                status.nodes.removeAll { !names.contains($0.name) }
            }
        }
    }
}
