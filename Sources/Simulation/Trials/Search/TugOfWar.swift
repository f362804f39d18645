import SansIO

/// Writes the rest of a schedule while it runs, so that each fault hits a step of the protocol, whenever that comes.
///
/// Two final blocks of one height need an honest validator in the quorums of both. So two sides, each an honest validator and a twin,
/// never hear each other, and the fourth validator is the swing: it listens to one side at a time, and turns to the other at random
/// steps. Often it has voted then, and doesn't learn the result.
struct TugOfWar: Sendable {
    private let sides: [Instances]
    private let swing: Instances
    private let start: Int
    private var random: NodeRandom
    /// The chances in percent that the swing turns after a step, and that it loses power when it does.
    private let chances: (turn: Int, cut: Int)
    /// Whether its messages reach both sides, not only that which it has heard last.
    private let isHeardByBoth: Bool
    /// The steps that it will still hear.
    private var steps: Int
    private var attended: Int
    private var lastHeard: (side: Int, time: Int)
    private var wakes = 0
    /// For each way, from a side and to a side: until when all is decided, and the fault that has lost the last step.
    private var ways = [(until: Int, fault: Int?)](repeating: (0, nil), count: 4)

    /// How long the swing waits for a side that says nothing.
    private static let patience = 6000

    /// A new schedule of this kind.
    ///
    /// - Parameter kinds: those of the consensus' messages. Some may never get from the swing to the sides, so that these
    ///   have its votes, but don't learn of each other.
    static func setup(kinds: [String], _ random: inout NodeRandom) -> Schedule {
        let order = Instances(first: 4).members.shuffled(using: &random)
        let (left, right) = (order[0].union(order[1]), order[0].twins.union(order[2]))
        var faults = [(left, right), (right, left)].map {
            Fault(action: .lose, from: $0, to: $1, time: 0..<Fault.never)
        }
        for kind in kinds where random.below(kind == "block" ? 2 : 4) == 0 {
            faults.append(Fault(action: .lose, subject: .kind(kind), from: order[3], to: .all, time: 0..<Fault.never))
        }
        return Schedule(faulty: order[0], hasTwins: true, seed: UInt64(random.below(1000)), faults: faults)
    }

    /// Takes a schedule over at a time, and removes what it has after that.
    ///
    /// - Returns: nil for a schedule that hasn't begun with `setup`.
    init?(_ schedule: inout Schedule, at time: Int, random: inout NodeRandom) {
        let walls = schedule.faults.prefix(2).filter { $0.action == .lose && $0.time == 0..<Fault.never }
        guard walls.count == 2, walls[0].from == walls[1].to, walls[1].from == walls[0].to,
            time < Schedule.maxHealing - 1000
        else { return nil }
        sides = walls.map(\.to)
        swing = schedule.instances.subtracting(sides[0].union(sides[1]))
        schedule.faults = schedule.faults.compactMap { fault in
            var fault = fault
            if fault.time != 0..<Fault.never { fault.time = fault.time.clamped(to: 0..<time) }
            return fault.time.isEmpty ? nil : fault
        }
        (schedule.healing, start) = (Schedule.maxHealing, time)
        chances = (random.pick([20, 35, 50, 65]), random.pick([0, 0, 25, 50]))
        (isHeardByBoth, steps) = (random.below(2) == 0, random.pick([6, 10, 16, 24]))
        attended = random.below(2)
        lastHeard = (attended, time)
        self.random = random.fork()
    }

    /// Decides on a transmission that is being sent, and on all that go the same way in this step.
    ///
    /// - Returns: a fault of the swing itself that is to begin.
    mutating func decide(from sender: Instances, to receiver: Instances, at now: Int, in schedule: inout Schedule)
        -> Fault?
    {
        let isToSwing = swing.contains(receiver)
        guard now >= start, isToSwing != swing.contains(sender),
            let side = sides.firstIndex(where: { $0.contains(isToSwing ? sender : receiver) })
        else { return nil }
        let way = isToSwing ? side : 2 + side
        guard now >= ways[way].until else { return nil }
        let step = Fault(
            action: .lose, from: isToSwing ? sides[side] : swing, to: isToSwing ? swing : sides[side],
            time: now..<now + Wave.length)
        ways[way].until = step.time.upperBound
        if steps > 0, now > lastHeard.time + Self.patience { (attended, lastHeard.time) = (1 - attended, now) }
        if isToSwing ? side == attended : side == lastHeard.side || isHeardByBoth {
            ways[way].fault = nil
            return isToSwing ? hear(step, from: side, in: &schedule) : nil
        }
        if let index = ways[way].fault {
            schedule.faults[index].time = schedule.faults[index].time.lowerBound..<step.time.upperBound
        } else {
            ways[way].fault = schedule.faults.count
            schedule.faults.append(step)
        }
        return nil
    }

    private mutating func hear(_ step: Fault, from side: Int, in schedule: inout Schedule) -> Fault? {
        let now = step.time.lowerBound
        if now < wakes { schedule.faults.append(Fault(action: .hold, from: step.from, to: swing, time: now..<wakes)) }
        (lastHeard, steps) = ((side, now), steps - 1)
        // The last side gets the time to finish.
        if steps == 0 { schedule.healing = min(schedule.healing, now + random.pick([1000, 4000, 9000])) }
        guard steps >= 0, random.below(100) < chances.turn else { return nil }
        attended = 1 - side
        guard now >= wakes, random.below(100) < chances.cut, now + 100 < schedule.healing else { return nil }
        // When it has answered.
        wakes = now + 80
        schedule.faults.append(Fault(action: .power, to: swing, time: now + 20..<wakes))
        return schedule.faults.last
    }
}
