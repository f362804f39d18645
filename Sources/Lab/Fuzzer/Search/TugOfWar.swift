import StarlingSansIO

/// An adaptive adversary that tries to make two sides of a partition finalize conflicting blocks.
///
/// It extends the schedule during the run, so that each fault hits a protocol step (`Wave`) whenever that occurs.
///
/// Conflicting finalized blocks need an honest validator in both quorums. So two sides, each with honest validators and
/// one twin of the faulty one, are partitioned from each other, and one more validator is the *swing*. It receives
/// from one side at a time, and switches sides at random steps, often after it has voted but before it learns the
/// result.
struct TugOfWar: Sendable {
    private let sides: [Instances]
    private let swing: Instances
    private let start: Int
    private var random: NodeRandom
    /// The probabilities in percent that the swing switches sides after a step, and that it loses power when it does.
    private let chances: (turn: Int, cut: Int)
    /// Whether the swing's messages reach both sides, not only the one that it last received from.
    private let isHeardByBoth: Bool
    /// The number of steps that the swing will still receive.
    private var steps: Int
    private var activeSide: Int
    private var lastHeard: (side: Int, time: Int)
    private var restartTime = 0
    /// The state of the four directed links. Links 0 and 1 lead from the sides to the swing, and 2 and 3 lead back.
    ///
    /// `until` is the end of the link's current step, whose messages are all delivered or all dropped. `fault` is the
    /// index of the fault that dropped that step, so that it can be extended; nil if the step was delivered.
    private var links = [(until: Int, fault: Int?)](repeating: (0, nil), count: 4)

    /// How long the swing waits for a silent side, in milliseconds.
    private static let silenceTimeout = 6000

    /// Returns a new schedule with two sides and a swing.
    ///
    /// - Parameter kinds: the consensus's message kinds. For a random subset, the swing's messages are always dropped,
    ///   so that the sides can get its votes without learning of each other.
    static func setup(validators: Int, kinds: [String], _ random: inout NodeRandom) -> Schedule {
        let order = Instances(first: validators).members.shuffled(using: &random)
        var left = order[0].union(order[1])
        var right = order[0].twins.union(order[2])
        for member in order.dropFirst(4) {
            if random.below(2) == 0 { left.formUnion(member) } else { right.formUnion(member) }
        }
        var faults = [(left, right), (right, left)].map {
            Fault(action: .lose, from: $0, to: $1, time: 0..<Fault.never)
        }
        for kind in kinds where random.below(kind == "block" ? 2 : 4) == 0 {
            faults.append(Fault(action: .lose, subject: .kind(kind), from: order[3], to: .all, time: 0..<Fault.never))
        }
        return Schedule(
            validators: validators, faulty: order[0], hasTwins: true, seed: UInt64(random.below(1000)), faults: faults)
    }

    /// Takes over a schedule at a given time, and removes its later faults.
    ///
    /// - Returns: nil for a schedule that wasn't created by `setup`.
    init?(_ schedule: inout Schedule, at time: Int, random: inout NodeRandom) {
        let partitions = schedule.faults.prefix(2).filter { $0.action == .lose && $0.time == 0..<Fault.never }
        guard partitions.count == 2, partitions[0].from == partitions[1].to, partitions[1].from == partitions[0].to,
            time < Schedule.maxHealing - 1000
        else { return nil }
        sides = partitions.map(\.to)
        swing = schedule.instances.subtracting(sides[0].union(sides[1]))
        schedule.faults = schedule.faults.compactMap { fault in
            var fault = fault
            if fault.time != 0..<Fault.never { fault.time = fault.time.clamped(to: 0..<time) }
            return fault.time.isEmpty ? nil : fault
        }
        (schedule.healing, start) = (Schedule.maxHealing, time)
        chances = (random.pick([20, 35, 50, 65]), random.pick([0, 0, 25, 50]))
        (isHeardByBoth, steps) = (random.below(2) == 0, random.pick([6, 10, 16, 24]))
        activeSide = random.below(2)
        lastHeard = (activeSide, time)
        self.random = random.fork()
    }

    /// Decides whether to drop a transmission, and all others on the same link in this step.
    ///
    /// - Returns: a node fault to start on the swing, if any.
    mutating func decide(from sender: Instances, to receiver: Instances, at now: Int, in schedule: inout Schedule)
        -> Fault?
    {
        let isToSwing = swing.contains(receiver)
        guard now >= start, isToSwing != swing.contains(sender),
            let side = sides.firstIndex(where: { $0.contains(isToSwing ? sender : receiver) })
        else { return nil }
        let link = isToSwing ? side : 2 + side
        guard now >= links[link].until else { return nil }
        let step = Fault(
            action: .lose, from: isToSwing ? sides[side] : swing, to: isToSwing ? swing : sides[side],
            time: now..<now + Wave.length)
        links[link].until = step.time.upperBound
        if steps > 0, now > lastHeard.time + Self.silenceTimeout {
            (activeSide, lastHeard.time) = (1 - activeSide, now)
        }
        if isToSwing ? side == activeSide : side == lastHeard.side || isHeardByBoth {
            links[link].fault = nil
            return isToSwing ? deliverToSwing(step, from: side, in: &schedule) : nil
        }
        if let index = links[link].fault {
            schedule.faults[index].time = schedule.faults[index].time.lowerBound..<step.time.upperBound
        } else {
            links[link].fault = schedule.faults.count
            schedule.faults.append(step)
        }
        return nil
    }

    private mutating func deliverToSwing(_ step: Fault, from side: Int, in schedule: inout Schedule) -> Fault? {
        let now = step.time.lowerBound
        if now < restartTime {
            schedule.faults.append(Fault(action: .hold, from: step.from, to: swing, time: now..<restartTime))
        }
        (lastHeard, steps) = ((side, now), steps - 1)
        // Give the last side time to finish.
        if steps == 0 { schedule.healing = min(schedule.healing, now + random.pick([1000, 4000, 9000])) }
        guard steps >= 0, random.below(100) < chances.turn else { return nil }
        activeSide = 1 - side
        guard now >= restartTime, random.below(100) < chances.cut, now + 100 < schedule.healing else { return nil }
        // Cut the power after the swing has responded.
        restartTime = now + 80
        schedule.faults.append(Fault(action: .power, to: swing, time: now + 20..<restartTime))
        return schedule.faults.last
    }
}
