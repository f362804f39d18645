/// Runs the steps of a playbook in order, and has a verdict for each.
struct StepSequence {
    private let steps: [Step]
    /// The steps that have begun and not ended, by their position.
    private var running: [(index: Int, run: StepRun)] = []
    private var next: Int = 0
    private let patience: Int
    /// The last time at which something was scheduled that may restore what a step waits for.
    private var hopefulAt: Double = 0
    private var timers: Timers<Int> = .init()
    private(set) var verdicts: [Report.Verdict]
    /// Whether a step has failed. The later ones depend on it, so they don't run.
    private(set) var hasFailed: Bool = false

    /// - Parameter patience: the seconds for which a step may wait without progress.
    init(_ steps: [Step], patience: Int) {
        self.patience = patience
        self.steps = steps
        verdicts = steps.map { .notRun($0.text, because: "the run ended before it", place: $0.place) }
    }

    var isFinished: Bool { next == steps.count && running.isEmpty && !hasFailed }

    var questions: Set<Survey.Question> { Set(running.flatMap { $0.run.control?.questions ?? [] }) }
    var isReorganizing: Bool { running.contains(where: \.run.step.reorganizes) }

    /// Advances the running steps, and begins those that are due.
    ///
    /// - Parameter hasPlannedEvents: whether entries of `faults` are still to begin or end.
    mutating func advance(_ state: inout RunState, hasPlannedEvents: Bool) {
        if hasPlannedEvents { hopefulAt = state.now }
        defer { state.runningSubmissions = running.count { $0.run.step.submission != nil } }
        var position = 0
        while !hasFailed {
            if position == running.count {
                guard next < steps.count, running.allSatisfy(\.run.step.isBackground) else { return }
                running.append((next, StepRun(steps[next], state)))
                next += 1
            }
            let status = running[position].run.advance(&state, isAlone: running.count == 1)
            if record(status, of: running[position].index, at: state.now) {
                running.remove(at: position)
            } else {
                position += 1
            }
        }
    }

    /// Returns whether the step has ended.
    private mutating func record(_ status: StepRun.Status, of index: Int, at now: Double) -> Bool {
        let time = "at \(Text.short(now.rounded(.down))) s"
        switch status {
        case .scheduled(let subject):
            hopefulAt = now
            return record(.waiting(for: subject, progress: UInt64(now)), of: index, at: now)
        case .waiting(let subject, let progress, let isDue):
            guard timers.age(index, of: progress, while: isDue || now > hopefulAt + 2, at: Int(now)) <= patience else {
                return record(.failed("it has waited \(patience) s for \(subject)"), of: index, at: now)
            }
            verdicts[index].found = "not finished: waiting for \(subject)"
            return false
        case .done(let found):
            verdicts[index].outcome = .holds
            verdicts[index].found = "done \(time)" + (found.isEmpty ? "" : "; " + found)
        case .failed(let reason):
            verdicts[index].outcome = .fails
            verdicts[index].found = "\(time), \(reason)"
            hasFailed = true
        }
        return true
    }
}
