import StarlingSansIO

/// Generates random schedules: new ones, and mutations of one that has reached a rare state.
struct RandomSchedules {
    let model: FaultModel
    /// The protocol steps of the schedule being mutated. Faults target them; if there are none, faults occur at any
    /// time.
    var waves: [Wave] = []
    var random: NodeRandom

    /// A new schedule.
    mutating func fresh() -> Schedule {
        var schedule = Schedule(
            validators: random.pick(Array(repeating: model.sizes.lowerBound, count: 6) + model.sizes))
        schedule.isWeighted = model.usesWeights && random.below(3) == 0
        schedule = model.adding(faulty: Array(0..<schedule.validators).shuffled(using: &random), to: schedule)
        (schedule.hasTwins, schedule.seed) = (random.below(4) > 0, UInt64(random.below(1000)))
        var time = 0
        for _ in 0...random.below(6) {
            time = moment(after: time)
            schedule = step(schedule, at: time)
        }
        return prolonged(schedule, after: time)
    }

    /// Returns a mutation of a schedule that has reached a rare state.
    ///
    /// - Parameter pivot: the time at which it reached that state.
    mutating func variation(of schedule: Schedule, at pivot: Int) -> Schedule {
        var schedule = schedule
        guard random.below(4) > 0 else { return tweaked(schedule) }
        // Keep the schedule up to this time, and replace the rest.
        var time = moment(after: max(0, pivot - random.pick([0, 0, 15, 40])))
        schedule.faults = schedule.faults.filter { $0.time.lowerBound <= time }.map { fault in
            var fault = fault
            if schedule.healing <= time, fault.time.upperBound > schedule.healing,
                fault.time.lowerBound < schedule.healing
            {
                fault.time = fault.time.lowerBound..<schedule.healing
            }
            return fault
        }
        for number in 0...random.pick([0, 0, 0, 1, 1, 2, 3]) {
            if number > 0 { time = moment(after: time) }
            schedule = step(schedule, at: time)
        }
        return prolonged(schedule, after: time)
    }

    /// Returns the schedule with forgeries of some of its steps from `since` on.
    mutating func forgeries(in schedule: Schedule, since: Int = 0) -> Schedule {
        // Later forgeries of an earlier attempt would only mask the new ones.
        var schedule = schedule
        schedule.faults.removeAll { if case .forge = $0.action { $0.time.lowerBound > since } else { false } }
        schedule = model.adding(faulty: Array(0..<schedule.validators).shuffled(using: &random), to: schedule)
        let waves = waves.filter { (since..<since + 8000).contains($0.start) }
        schedule.healing = min(schedule.healing, since + 8000)
        // A forgery is most likely to be accepted from the validator whose turn it is.
        let own = waves.filter { !$0.senders.isDisjoint(with: schedule.faulty) }
        for _ in 0...random.pick([1, 3, 8, 20]) {
            let isOwn = random.below(3) > 0 && !own.isEmpty
            let candidates = isOwn ? own : waves
            // Each kind has the same chance, however rare its messages are.
            let kinds = Set(candidates.map(\.kind)).sorted()
            guard !kinds.isEmpty else { continue }
            let kind = random.pick(kinds)
            let wave = random.pick(candidates.filter { $0.kind == kind })
            let receivers = random.below(3) > 0 ? .all : some(of: schedule.instances)
            var fault = Fault(
                action: .forge(forgeryOptions()), subject: .kind(kind), from: isOwn ? schedule.faulty : .all,
                to: receivers,
                time: wave.time)
            schedule = schedule.adding(fault)
            guard isOwn, random.below(2) == 0 else { continue }
            // Drop the original, so that the forgery replaces it.
            fault.action = .lose
            schedule = random.below(2) == 0 ? schedule.adding(fault) : echoing(in: schedule, after: wave)
        }
        // Leave time for the faulty validator's next turn, from which the search may continue.
        schedule.healing = min(Schedule.maxHealing, schedule.healing + random.pick([0, 4000]))
        return schedule
    }

    /// For the next steps, the faulty validators echo the honest ones' messages instead of sending their own, and so
    /// vote for their forgery.
    private func echoing(in schedule: Schedule, after wave: Wave) -> Schedule {
        let time = wave.start..<wave.start + 100
        return schedule.adding(Fault(action: .lose, from: schedule.faulty, to: .all, time: time))
            .adding(Fault(action: .forge(.echo), subject: .messages, from: schedule.honest, to: .all, time: time))
    }

    // MARK: Faults

    private mutating func step(_ schedule: Schedule, at time: Int) -> Schedule {
        switch random.below(waves.isEmpty ? 2 : 3) {
        case 0: repartitioned(schedule, at: time)
        case 1: adding(to: schedule, at: time)
        default: isolatingStep(schedule, at: time)
        }
    }

    /// Delivers a protocol step to only some instances, and then drops messages to the others, to hide the reaction.
    private mutating func isolatingStep(_ schedule: Schedule, at time: Int) -> Schedule {
        let receivers = random.below(4) == 0 ? some(of: schedule.instances) : random.pick(schedule.instances.members)
        let (others, next) = (schedule.instances.subtracting(receivers), time + Wave.length)
        let end = random.pick([next + 900, next + 1900, next + 2900, next + 4900, Fault.never])
        let (subject, from): (Fault.Subject, Instances?) = random.pick([
            (.blocks, receivers), (.all, receivers), (.all, nil),
        ])
        return schedule.adding(Fault(action: .lose, to: others, time: time..<next))
            .adding(Fault(action: .lose, subject: subject, from: from, to: others, time: next..<end))
    }

    /// Ends the current partitions, and usually starts a new one.
    private mutating func repartitioned(_ schedule: Schedule, at time: Int) -> Schedule {
        var schedule = schedule
        for (index, fault) in schedule.faults.enumerated()
        where fault.from == nil && fault.time.lowerBound < time && time < fault.time.upperBound {
            schedule.faults[index].time = fault.time.lowerBound..<time
        }
        guard random.below(10) > 0 else { return schedule }
        let action: Fault.Action = random.below(4) == 0 ? .hold : .lose
        return schedule.adding(Fault(action: action, from: nil, to: side(in: schedule), time: time..<Fault.never))
    }

    private mutating func adding(to schedule: Schedule, at time: Int) -> Schedule {
        let length = random.pick([Wave.length, Wave.length, 100, 500, 1000, 2000, 4000])
        var fault = Fault(action: .lose, to: some(of: schedule.instances), time: time..<time + length)
        switch random.below(20) {
        case 0..<8: break
        case 8..<11: fault.action = .hold
        case 11: fault.action = .replay
        case 12, 13: fault.action = .forge(forgeryOptions())
        case 14..<17: fault.action = random.pick([.power, .power, .crash])
        case 17: fault.action = .skew(random.pick([-2900, -1100, -400, 400, 1100, 2900]))
        case 18: fault.action = random.pick([.slowJobs, .slowChain])
        default: (fault.action, fault.to) = (.wipe, schedule.instances.subtracting(schedule.honest))
        }
        guard fault.action.affectsMessages else {
            if fault.action != .wipe, random.below(2) == 0 { fault.to = random.pick(schedule.honest.members) }
            // A protocol step lasts a few milliseconds, so vary the point within it at which the fault begins.
            let start = time + (waves.isEmpty ? 0 : random.below(3))
            fault.time = start..<start + length
            return schedule.adding(fault)
        }
        if random.below(3) == 0 { fault.from = some(of: schedule.instances) }
        let kind = waves.first { $0.start >= time }.map { Fault.Subject.kind($0.kind) } ?? .all
        fault.subject = random.pick([.all, .all, .messages, .blocks, kind, kind])
        if fault.subject == .blocks, fault.action == .lose, random.below(2) == 0 {
            (fault.to, fault.time) = (.all, time..<Fault.never)
        }
        return schedule.adding(fault)
    }

    private mutating func tweaked(_ schedule: Schedule) -> Schedule {
        var schedule = schedule
        guard !schedule.faults.isEmpty, random.below(3) > 0 else {
            return adding(to: schedule, at: waves.isEmpty ? 0 : random.pick(waves).start)
        }
        let index = random.below(schedule.faults.count)
        let fault = schedule.faults[index]
        switch random.below(3) {
        case 0: schedule.faults.remove(at: index)
        case 1 where fault.action != .wipe:
            schedule.faults[index].to.formSymmetricDifference(random.pick(schedule.instances.members))
        default: schedule.faults[index].time = fault.time.lowerBound..<moment(after: fault.time.lowerBound) + 1
        }
        return schedule
    }

    private mutating func forgeryOptions() -> Fault.ForgeryOptions {
        let signer: Fault.Signer = random.pick([
            .faulty, .faulty, .faulty, .faultyThroughout, .faultyThroughout, .nobody, .strangers,
            .faultyQuotingStrangers,
        ])
        let mutations = random.pick(
            signer == .strangers || signer == .faultyQuotingStrangers
                ? [0, 0, 1] : signer == .nobody ? [1] : [0, 0, 1, 1, 1, 1, 1, 2])
        return Fault.ForgeryOptions(signer: signer, mutations: mutations, seed: UInt32(random.below(100_000)))
    }

    // MARK: Times and sets

    /// Picks one of the next steps, or a whole second, at which most protocols start something.
    private mutating func moment(after time: Int) -> Int {
        guard !waves.isEmpty else { return time + random.below(2500) }
        let later = waves.filter { $0.start >= time }
        guard !later.isEmpty, random.below(4) > 0 else { return (time / 1000 + 1 + random.pick([0, 0, 1, 2])) * 1000 }
        return later[random.below(min(later.count, random.pick([2, 4, 10])))].start
    }

    private mutating func prolonged(_ schedule: Schedule, after time: Int) -> Schedule {
        var schedule = schedule
        schedule.healing = min(Schedule.maxHealing, time + random.pick([100, 1100, 2100, 3100, 5100, 8100]))
        return schedule
    }

    /// Picks one instance, all but one, or a random subset.
    private mutating func some(of instances: Instances) -> Instances {
        switch random.below(4) {
        case 0: random.pick(instances.members)
        case 1: instances.subtracting(random.pick(instances.members))
        default: Instances(rawValue: UInt16(truncatingIfNeeded: random.next())).intersection(instances)
        }
    }

    /// Picks one side of a partition. Twins are usually on different sides.
    private mutating func side(in schedule: Schedule) -> Instances {
        guard schedule.hasTwins, random.below(4) > 0 else { return some(of: schedule.instances) }
        return some(of: schedule.honest).union(schedule.faulty)
    }
}
