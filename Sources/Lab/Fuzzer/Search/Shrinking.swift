extension TrialRunner {
    /// Returns the simplest schedule found that fails in the same way: with the fewest faults, each as small and short
    /// as possible.
    ///
    /// - Parameters:
    ///   - attempts: the maximum number of trials.
    ///   - isOver: whether to stop with the simplest schedule so far.
    func shrink(
        _ schedule: Schedule, failing kind: ConsensusVerdict.Failure.Kind, attempts: Int, until isOver: () -> Bool
    ) -> Schedule {
        var (best, tried) = (schedule, Set([schedule]))
        // Resume at the last successful candidate, so that earlier ones are retried only after all others.
        var cursor = 0
        while true {
            let candidates = best.simplifications
            let start = min(cursor, candidates.count)
            let index = (Array(start..<candidates.count) + Array(0..<start)).first { index in
                let candidate = candidates[index]
                return tried.count < attempts && !isOver() && model.violation(by: candidate) == nil
                    && tried.insert(candidate).inserted
                    && run(candidate).finding?.kind == kind
            }
            guard let index else { return best }
            (best, cursor) = (candidates[index], index)
        }
    }
}

extension Schedule {
    /// The schedules that are one step simpler, with the largest reductions first.
    fileprivate var simplifications: [Schedule] {
        func changed(_ change: (inout Schedule) -> Void) -> Schedule {
            var schedule = self
            change(&schedule)
            return schedule
        }
        let count = faults.count
        let parts = Set([count / 2, count / 4, count / 8, 1]).subtracting([0]).sorted(by: >).flatMap { size in
            stride(from: 0, to: count, by: size).map { $0..<min(count, $0 + size) }
        }
        let fewer = parts.map { part in changed { $0.faults.removeSubrange(part) } }
        let plainer =
            [changed { $0.hasTwins = false }, changed { $0.isWeighted = false }, changed { $0.seed = 0 }]
            + (validators > 4 ? [changed { $0.validators -= 1 }] : [])
            + faulty.members.map { member in
                changed {
                    ($0.faulty, $0.hasTwins) = ($0.faulty.subtracting(member), $0.hasTwins && $0.faulty != member)
                }
            }
        let sooner = [healing / 2, healing - 4000, healing - 1000].filter { $0 >= 0 }.map { time in
            changed { ($0.healing, $0.faults) = (time, faults.filter { $0.time.lowerBound < time }) }
        }
        let smaller = faults.indices.flatMap { index in
            faults[index].simplifications(among: instances, until: healing).map { fault in
                changed { $0.faults[index] = fault }
            }
        }
        return sooner + fewer + plainer + smaller
    }
}

extension Fault {
    fileprivate func simplifications(among instances: Instances, until healing: Int) -> [Fault] {
        var all: [Fault] = []
        func add(_ change: (inout Fault) -> Void) {
            all.append(self)
            change(&all[all.count - 1])
        }
        if action == .hold { add { $0.action = .lose } }
        if action == .power || action == .wipe { add { $0.action = .crash } }
        if case .forge(var options) = action, options.mutations > 0 {
            options.mutations -= 1
            add { $0.action = .forge(options) }
        }
        let length = min(time.upperBound, healing) - time.lowerBound
        for shorter in [Wave.length, 100, 1000] where shorter < length {
            add { $0.time = time.lowerBound..<time.lowerBound + shorter }
        }
        if length > 1000 { add { $0.time = time.lowerBound + 1000..<time.upperBound } }
        guard let from else { return all }
        let (senders, receivers) = (from.intersection(instances), to.intersection(instances))
        for member in receivers.members where receivers.count > 1 { add { $0.to = receivers.subtracting(member) } }
        // Only a forgery's senders are narrowed, because it concerns one message. For other faults, "all" reads better.
        guard case .forge = action else { return all }
        for member in senders.members where senders.count > 1 { add { $0.from = member } }
        return all
    }
}
