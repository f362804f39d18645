import ArgumentParser
import Foundation
import Logging
import StarlingCommandSupport
import StarlingFiles
import StarlingNodeCommands
import StarlingNodeCore
import StarlingPrimitives
import StarlingRecording
import StarlingSansIO

/// A replay with its log, its trace and its checks. Nothing is buffered, because any step may end the process.
struct ReplayRun {
    private var replay: NodeReplay
    private let command: ReplayCommand
    private let log: NodeLog
    private let progress = ProgressLine()
    private var nextProgress = ContinuousClock.now + .seconds(2)
    private var equalSteps = 0
    private var elapsed = Duration.zero

    init(_ replay: NodeReplay, _ command: ReplayCommand) {
        (self.replay, self.command) = (replay, command)
        log = command.log.makeLog()
    }

    mutating func run() throws {
        defer { progress.end() }
        let program = replay.steps.header.program
        if program != RecordingOptions.program {
            log.logger.warning(
                "the recording was made by \(program), but this is \(RecordingOptions.program); the replay may differ")
        }
        while let step = try replay.next() {
            try run(step)
            if step.number == command.until, equalSteps > 0 { return say("\(result) Stopped by --until.") }
            showProgress()
        }
        guard equalSteps > 0 else {
            throw SetupError("the recording has no complete step, so nothing was compared; record the node again")
        }
        switch replay.steps.ending {
        case .stopped: say("\(result) The node shut down cleanly.")
        case .open, nil:
            say("\(result) The node was killed, is still running, or had a crash that this replay doesn't reproduce.")
        case .abandoned(let why):
            say("\(result) Recording stopped while the node kept running: \(why).")
            throw ExitCode.partial
        }
        if let until = command.until { throw SetupError("the recording ends before step \(until) of --until") }
    }

    private var result: String {
        "\(equalSteps) steps with \(replay.effectCount) effects in \(seconds) s match the recording (trace \(String(replay.trace, radix: 16)))."
    }

    private var seconds: String { String(format: "%.3f", elapsed / .seconds(1)) }

    private mutating func run(_ step: RecordedStep) throws {
        elapsed = step.time - replay.steps.header.start
        if !step.isFinished {
            say("\(result) The recording ends within step \(step.number), which runs now: \(replay.summary(of: step))")
        } else if command.trace {
            say("\(step.number) +\(seconds) \(replay.summary(of: step))")
        }
        if step.number == command.breakStep {
            // A debugger sees a signal even if the process ignores it.
            let former = signal(SIGTRAP, SIG_IGN)
            raise(SIGTRAP)
            signal(SIGTRAP, former)
        }
        let effects = try replay.run(step)
        if step.isFinished { equalSteps += 1 }
        for effect in effects {
            if command.trace { say("    \(replay.summary(of: effect))") }
            if case .event(let event) = effect { try report(event, of: step) }
            if case .topicEvent(let event, _) = effect { try report(NodeEvent(event), of: step) }
        }
    }

    private func report(_ event: NodeEvent, of step: RecordedStep) throws(SetupError) {
        progress.end()
        log.output.time = step.time
        // Each line gets a new rate limiter, so that a replay suppresses none.
        var limit = log.limit
        log.report(event, &limit, now: step.time)
        for check in command.check {
            guard let breach = check.breach(by: event) else { continue }
            throw SetupError("step \(step.number) (\(replay.summary(of: step))) fails \(check.rawValue): \(breach)")
        }
    }

    private mutating func showProgress() {
        guard command.log.format == .text, ContinuousClock.now >= nextProgress else { return }
        nextProgress = .now + .milliseconds(200)
        progress.show("replaying: step \(equalSteps)" + (replay.steps.progress.map { ", \(Int($0 * 100)) %" } ?? ""))
    }

    private func say(_ text: String) {
        progress.end()
        OutputDescriptor.standardOutput.writeLine(text.visible)
    }
}
