import StarlingSansIO
import StarlingVirtualNetwork

/// One lane's inputs and buffered effects for a short interval of virtual time.
///
/// The interval is no longer than the minimum link latency, so no node can affect another within it.
final class Window {
    /// The position of an input among simultaneous ones, across all lanes.
    enum Rank {
        /// An input from the simulation's queue, with its rank.
        case queued(Int)
        /// An input from the local queue, with its sequence number. It gets its rank when the step that scheduled it is committed.
        case local(Int)
    }

    /// A delivered input.
    struct Step {
        let at: Instant
        let rank: Rank
        let node: Int32
        /// The end index of its effects in `effects`.
        let effectsEnd: Int
    }

    /// The first moment after the window.
    let end: Instant
    /// The inputs taken from the simulation's queue, in order.
    var queued: [(at: Instant, rank: Int, input: ScheduledInput)] = []
    var effects: [Lane.Effect] = []
    private var local = EventQueue<(number: Int, input: ScheduledInput)>()
    private var localCount = 0
    private var localRanks: [Int] = []
    private var steps: [Step] = []
    /// The number of steps whose effects have been performed.
    private var committed = 0

    init(end: Instant) { self.end = end }

    func schedule(_ input: ScheduledInput, at moment: Instant) {
        local.insert((localCount, input), at: moment)
        localCount += 1
        effects.append(.scheduledLocally)
    }

    /// Delivers all inputs. On a tie, those from the simulation's queue precede local ones, because they were scheduled earlier.
    func run(in lane: Lane) {
        func deliver(_ input: ScheduledInput, at moment: Instant, _ rank: Rank) {
            lane.deliver(input, at: moment)
            steps.append(Step(at: moment, rank: rank, node: input.node, effectsEnd: effects.count))
        }
        func deliverLocal(before moment: Instant) {
            while local.nextMoment ?? moment < moment, let (at, entry) = local.next() {
                deliver(entry.input, at: at, .local(entry.number))
            }
        }
        for (at, rank, input) in queued {
            deliverLocal(before: at)
            deliver(input, at: at, .queued(rank))
        }
        deliverLocal(before: end)
        // Frees the payloads here, so that deallocation runs in parallel too.
        queued = []
    }

    /// The time and rank of the first uncommitted step; nil if there is none.
    var next: (at: Instant, rank: Int)? {
        guard committed < steps.count else { return nil }
        return switch steps[committed].rank {
        case .queued(let rank): (steps[committed].at, rank)
        case .local(let number): (steps[committed].at, localRanks[number])
        }
    }

    /// Performs the effects of the first uncommitted step.
    ///
    /// - Parameter ranks: the number of ranks assigned so far, across all lanes.
    func commitNext(in simulation: Simulation, ranks: inout Int) {
        let step = steps[committed]
        let node = simulation.nodes[Int(step.node)]
        simulation.lane.now = max(simulation.now, step.at)
        for index in (committed == 0 ? 0 : steps[committed - 1].effectsEnd)..<step.effectsEnd {
            if case .scheduledLocally = effects[index] {
                localRanks.append(ranks)
                ranks += 1
            }
            simulation.perform(effects[index], of: node)
        }
        committed += 1
    }
}
