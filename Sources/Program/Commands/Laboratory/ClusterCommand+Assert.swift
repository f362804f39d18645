import ArgumentParser
import Cluster
import Faults
import SansIO
import Scenarios

extension ClusterCommand {
    struct Assert: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check what must hold in a running cluster.",
            discussion: """
                Example: 'height >= 20 && agree && peers >= 3 within 30s'

                height, final  the head, and the newest final block
                blocks         above the highest head when the assertion began
                lag            blocks behind the highest head
                peers, pool    numbers of peers and of waiting transactions
                up             number of nodes that answer
                agree          all have the same block at the lowest head

                A comparison must hold at every node that isn't stopped or paused on purpose, or at those in brackets: \
                height(node1,4-6). Join them with &&, || and !. With 'within' it must hold once in that time, with 'for' all the time.

                Exit codes: 0 if all hold, 1 if one doesn't, 2 if the cluster doesn't answer, 64 for a mistake in an assertion.
                """)

        @Argument(help: "Assertions. Their times run side by side.")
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
            var watches = try assertion.map { text in
                do throws(Misstatement) {
                    return AssertionWatch(try Assertion(text, status.names), status.names)
                } catch {
                    throw ValidationError("'\(text.prefix(80))': \(error)")
                }
            }
            let (surveyor, progress, start) = (Surveyor(status), ProgressLine(), ContinuousClock.now)
            defer { progress.end() }
            while true {
                let second = (ContinuousClock.now - start).inSeconds
                let survey = await surveyor.survey(status)
                for index in watches.indices { watches[index].observe(survey, at: second) }
                guard let open = watches.first(where: { !$0.isDecided }) else { return watches.map(\.verdict) }
                if second >= 2 { progress.show("\(Int(second)) s: \(open.verdict.found.prefix(70))") }
                try await Task.sleep(for: .milliseconds(400))
                status = try client.ask(ControlRequest(.status))
            }
        }
    }
}
