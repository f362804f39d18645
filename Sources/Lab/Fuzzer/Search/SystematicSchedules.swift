/// The schedules that every search starts with: the few faults that break most protocols, at each step and for each
/// validator.
///
/// Twins are from Bano and others, *Twins: BFT Systems Made Robust* (2020).
struct SystematicSchedules {
    /// The first protocol steps of a fault-free run with the fewest validators.
    let waves: [Wave]
    let model: FaultModel

    private static let always = 0..<Fault.never

    var all: [Schedule] { absences + partitions + clocks + restarts + losses + missedSteps + crashLoops }

    private var size: Int { model.sizes.lowerBound }

    /// Configurations with the maximum number of faulty validators, adjacent in address order. With the fewest validators,
    /// each is faulty once.
    private var setups: [Schedule] {
        model.sizes.flatMap { count in
            (model.usesWeights ? [false, true] : [false]).flatMap { isWeighted in
                (count == size && !isWeighted ? Array(0..<size) : [0, 1]).map { first in
                    model.adding(faulty: Array(first..<count), to: Schedule(validators: count, isWeighted: isWeighted))
                }
            }
        }
    }

    private var singleTwins: [Schedule] {
        (0..<size).map { Schedule(validators: size, faulty: Instances(validator: $0), hasTwins: true, healing: 5000) }
    }

    private static func split(_ side: Instances, _ action: Fault.Action = .lose, _ time: Range<Int> = always) -> Fault {
        Fault(action: action, from: nil, to: side, time: time)
    }

    /// The faulty validators are silent, or each message is delivered twice.
    private var absences: [Schedule] {
        setups
            + [Schedule(validators: size, healing: 4000).adding(Fault(action: .replay, to: .all, time: 0..<3500))]
    }

    /// The network splits into two partitions, each with a twin of every faulty validator.
    private var partitions: [Schedule] {
        setups.flatMap { setup in
            var twins = setup
            (twins.hasTwins, twins.healing) = (true, 9000)
            let honest = setup.honest.members
            let sides = setup.validators == 4 ? setup.honest.parts : (1..<honest.count).map { Instances(honest[..<$0]) }
            return (sides + [[]]).map { twins.adding(Self.split($0.union(setup.faulty))) }
        }
    }

    private var clocks: [Schedule] {
        Instances(first: size).members.flatMap { node in
            [-2500, 2500].flatMap { offset in
                [1500..<1600, 500..<4500].map { model.base.adding(Fault(action: .skew(offset), to: node, time: $0)) }
            }
        }
    }

    /// One validator, or all, lose power in a step.
    private var restarts: [Schedule] {
        waves.flatMap { wave in
            (Instances(first: size).members + [.all]).map { nodes in
                model.base.adding(Fault(action: .power, to: nodes, time: wave.start..<wave.start + 100))
            }
        }
    }

    /// One validator restarts twelve times while two others are unreachable. Only one of those two returns, so the quorum needs the
    /// restarted validator.
    private var crashLoops: [Schedule] {
        (0..<size).map { index in
            let (restarted, faulty, absent): (Instances, Instances, Instances) = (
                Instances(validator: index), Instances(validator: (index + 1) % size),
                Instances(validator: (index + 2) % size)
            )
            let outage: Schedule = Schedule(validators: size, faulty: faulty)
                .adding(Self.split(faulty, .lose, 1500..<Fault.never))
                .adding(Fault(action: .crash, to: absent, time: 1500..<Fault.never))
            return stride(from: 2500, to: 8500, by: 500).reduce(outage) { schedule, start in
                schedule.adding(Fault(action: .power, to: restarted, time: start..<start + 100))
            }
        }
    }

    /// Only one validator receives a step, and is partitioned afterwards. The others may also lose power, or receive
    /// forgeries.
    private var losses: [Schedule] {
        singleTwins.flatMap { setup in
            waves.flatMap { wave in
                setup.honest.members.flatMap { receiver in
                    let (others, next) = (setup.instances.subtracting(receiver), wave.time.upperBound)
                    var schedule = setup.adding(Fault(action: .lose, to: others, time: wave.time))
                        .adding(Self.split(receiver, .lose, next..<Fault.never))
                    schedule.healing = next + 8000
                    return [
                        schedule, schedule.adding(Fault(action: .power, to: others, time: next + 100..<next + 200)),
                        equivocating(in: schedule, since: next),
                    ]
                }
            }
        }
    }

    /// One validator misses a step, and so the others' votes. Only one other validator receives the next step.
    private var missedSteps: [Schedule] {
        let all = Instances(first: size)
        return zip(waves, waves.dropFirst()).flatMap { missed, last in
            all.members.flatMap { uninformed in
                all.subtracting(uninformed).members.map { receiver in
                    var schedule = Schedule(validators: size, healing: last.start + 10_000)
                    schedule.faults = [
                        Fault(action: .lose, to: uninformed, time: missed.start..<max(last.start, missed.start + 1)),
                        Fault(action: .lose, to: all.subtracting(receiver), time: last.time),
                        Self.split(receiver, .lose, last.time.upperBound..<Fault.never),
                    ]
                    return schedule
                }
            }
        }
    }

    /// The faulty validator sends a different block in the protocol's first step, and then echoes the others' votes.
    private func equivocating(in schedule: Schedule, since: Int) -> Schedule {
        var schedule = schedule
        schedule.hasTwins = false
        let time = since..<Fault.never
        for kind in Set(waves.map(\.kind)).sorted() {
            let (options, source): (Fault.ForgeryOptions, _) =
                kind == waves[0].kind ? (.otherBlock, schedule.faulty) : (.echo, schedule.honest)
            schedule.faults += [
                Fault(action: .lose, subject: .kind(kind), from: schedule.faulty, to: .all, time: time),
                Fault(action: .forge(options), subject: .kind(kind), from: source, to: .all, time: time),
            ]
        }
        return schedule
    }
}
