import Dispatch
import Foundation
package import StarlingLab
package import StarlingSimulator

/// Runs a scenario with many seeds, several at a time. The runs share nothing, so each gives the same result as alone.
package enum SeedRuns {
    /// The progress of all runs together.
    package struct Progress: Sendable {
        /// The number of finished runs.
        package var finished = 0
        /// The number of all runs.
        package var count: Int
        /// The virtual time simulated so far, in seconds.
        package var seconds = 0.0
        /// The virtual time to simulate, in seconds.
        package var allSeconds: Double
    }

    private struct State {
        var next = 0
        var progress: Progress
        var reports: [Int: Report] = [:]
        var told = 0
        var error: ScenarioError?
    }

    /// Runs all seeds, and reports each as soon as those before it are finished.
    ///
    /// - Parameters:
    ///   - jobs: the number of concurrent runs.
    ///   - progress: called after every virtual second of any run, by one thread at a time.
    ///   - finished: called in the order of the seeds, by one thread at a time.
    /// - Throws: the first error that prevented a run.
    package static func each(
        _ seeds: [UInt64], of scenario: Scenario, crypto: Simulation.Crypto, jobs: Int,
        progress: @escaping (Progress) -> Void = { _ in }, finished: @escaping (Report) -> Void
    ) throws(ScenarioError) {
        let all = Progress(count: seeds.count, allSeconds: scenario.seconds * Double(seeds.count))
        let board = Board(state: State(progress: all), tellProgress: progress, tellReport: finished)
        DispatchQueue.concurrentPerform(iterations: min(max(1, jobs), seeds.count)) { _ in
            while let place = board.take(of: seeds.count) {
                do throws(ScenarioError) {
                    board.finish(place, try run(scenario, seeds[place], crypto) { board.advance() })
                } catch {
                    board.fail(error)
                }
            }
        }
        if let error = board.error { throw error }
    }

    private static func run(
        _ scenario: Scenario, _ seed: UInt64, _ crypto: Simulation.Crypto, progress: () -> Void
    ) throws(ScenarioError) -> Report {
        let clock = ContinuousClock()
        let begin = clock.now
        let run = try ScenarioRun(scenario, seed: seed, crypto: crypto)
        try run.run { _ in progress() }
        var report: Report = run.report(realSeconds: begin.duration(to: clock.now) / .seconds(1))
        try run.runDrainPeriod(adding: &report)
        return report
    }

    /// The state that the threads share.
    private final class Board: @unchecked Sendable {
        // The lock guards `state`, and the closures are called with it held.
        private let lock = NSLock()
        private var state: State
        private let tellProgress: (Progress) -> Void
        private let tellReport: (Report) -> Void

        init(
            state: State, tellProgress: @escaping (Progress) -> Void, tellReport: @escaping (Report) -> Void
        ) {
            self.state = state
            self.tellProgress = tellProgress
            self.tellReport = tellReport
        }

        var error: ScenarioError? { lock.withLock { state.error } }

        /// The position of the next seed; nil if none is left, or if a run has failed.
        func take(of count: Int) -> Int? {
            lock.withLock {
                guard state.next < count, state.error == nil else { return nil }
                state.next += 1
                return state.next - 1
            }
        }

        func advance() {
            lock.withLock {
                state.progress.seconds += 1
                tellProgress(state.progress)
            }
        }

        func finish(_ place: Int, _ report: Report) {
            lock.withLock {
                state.progress.finished += 1
                state.reports[place] = report
                while let next = state.reports.removeValue(forKey: state.told) {
                    state.told += 1
                    tellReport(next)
                }
            }
        }

        func fail(_ error: ScenarioError) { lock.withLock { state.error = state.error ?? error } }
    }
}
