import StarlingEngines

/// The faults that a consensus claims to tolerate, and so the schedules that may be used against it.
struct FaultModel: Sendable {
    var bound: FaultBound = .third
    var usesWeights: Bool = false

    /// The numbers of validators. Most schedules have the first.
    var sizes: ClosedRange<Int> { bound.testValidators...min(bound.testValidators + 3, Instances.maxValidators) }

    /// The smallest schedule, without faults.
    var base: Schedule { Schedule(validators: sizes.lowerBound) }

    /// Returns why a schedule is outside the model; nil if it is within it.
    func violation(by schedule: Schedule) -> String? {
        guard (1...Instances.maxValidators).contains(schedule.validators) else {
            return "it needs 1 to \(Instances.maxValidators) validators"
        }
        guard usesWeights || !schedule.isWeighted else { return "this consensus has no weights" }
        guard Instances(first: schedule.validators).contains(schedule.faulty),
            tolerates(schedule, among: Array(0..<schedule.validators))
        else {
            let share = bound == .third ? "a third" : "1/\(bound.divisor)"
            return "the faulty validators must have less than \(share) of the weight"
        }
        guard bound.isByzantine || !schedule.isByzantine else {
            return "with \(bound) validators, faulty ones have no twins, sign no forgeries and keep their disks"
        }
        let isHonestWiped = schedule.faults.contains { $0.action == .wipe && !$0.to.isDisjoint(with: schedule.honest) }
        return isHonestWiped ? "only faulty validators lose their disks" : nil
    }

    /// Whether the faulty validators are within the bound while only `members` are validators.
    func tolerates(_ schedule: Schedule, among members: [Int]) -> Bool {
        let weights = Committee.weights(of: schedule.validators, isWeighted: schedule.isWeighted)
        let faulty = members.filter(schedule.faulty.validators.contains).reduce(0) { $0 + weights[$1] }
        return faulty <= bound.faultyWeight(of: members.reduce(0) { $0 + weights[$1] })
    }

    /// Makes these validators faulty, in order, as far as the bound allows.
    func adding(faulty validators: [Int], to schedule: Schedule) -> Schedule {
        validators.reduce(schedule) { schedule, validator in
            var more = schedule
            more.faulty.formUnion(Instances(validator: validator))
            return tolerates(more, among: Array(0..<more.validators)) ? more : schedule
        }
    }

    /// Removes the Byzantine faults from a schedule if the model has only crashes.
    func restricting(_ schedule: Schedule) -> Schedule {
        guard !bound.isByzantine else { return schedule }
        var schedule = schedule
        schedule.hasTwins = false
        schedule.faults.removeAll(where: \.isByzantine)
        return schedule
    }
}

extension Schedule {
    /// Whether a faulty validator can sign conflicting messages.
    var isByzantine: Bool { hasTwins || faults.contains(where: \.isByzantine) }
}

extension Fault {
    fileprivate var isByzantine: Bool {
        if case .forge(let options) = action {
            ![.nobody, .strangers].contains(options.signer)
        } else {
            action == .wipe
        }
    }
}
