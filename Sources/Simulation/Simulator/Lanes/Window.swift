import Links
import SansIO

/// A lane's part of a span of time in which no node can reach another: what happens to its nodes, and what they post.
final class Window {
    /// Where a happening stands among those of its moment, in all lanes.
    enum Rank {
        /// It comes from the simulation's queue.
        case queued(Int)
        /// It is the lane's own with this number. Its rank is known once the post that has caused it is carried.
        case kept(Int)
    }

    /// A happening that was taken.
    struct Step {
        let at: Instant
        let rank: Rank
        let node: Int32
        /// The index after its last post.
        let postsEnd: Int
    }

    /// The first moment after the window.
    let end: Instant
    /// From the simulation's queue, in order.
    var queued: [(at: Instant, rank: Int, happening: Happening)] = []
    var posts: [Lane.Post] = []
    private var kept = EventQueue<(number: Int, happening: Happening)>()
    private var keptCount = 0
    private var keptRanks: [Int] = []
    private var steps: [Step] = []
    /// The number of steps whose posts are carried.
    private var carried = 0

    init(end: Instant) { self.end = end }

    func keep(_ happening: Happening, at moment: Instant) {
        kept.insert((keptCount, happening), at: moment)
        keptCount += 1
        posts.append(.kept)
    }

    /// Lets all happen. Of one moment, what was queued comes before what is kept, because it is older.
    func run(in lane: Lane) {
        func take(_ happening: Happening, at moment: Instant, _ rank: Rank) {
            lane.take(happening, at: moment)
            steps.append(Step(at: moment, rank: rank, node: happening.node, postsEnd: posts.count))
        }
        func takeKept(before moment: Instant) {
            while kept.nextMoment ?? moment < moment, let (at, own) = kept.next() {
                take(own.happening, at: at, .kept(own.number))
            }
        }
        for (at, rank, happening) in queued {
            takeKept(before: at)
            take(happening, at: at, .queued(rank))
        }
        takeKept(before: end)
        // Frees the bytes on this thread.
        queued = []
    }

    /// The moment and rank of the first step whose posts aren't carried; nil after the last.
    var next: (at: Instant, rank: Int)? {
        guard carried < steps.count else { return nil }
        return switch steps[carried].rank {
        case .queued(let rank): (steps[carried].at, rank)
        case .kept(let number): (steps[carried].at, keptRanks[number])
        }
    }

    /// Carries the posts of that step.
    ///
    /// - Parameter ranks: the number of ranks given so far, in all lanes.
    func carryNext(in simulation: Simulation, ranks: inout Int) {
        let step = steps[carried]
        let node = simulation.nodes[Int(step.node)]
        simulation.lane.now = max(simulation.now, step.at)
        for index in (carried == 0 ? 0 : steps[carried - 1].postsEnd)..<step.postsEnd {
            if case .kept = posts[index] {
                keptRanks.append(ranks)
                ranks += 1
            }
            simulation.carry(posts[index], of: node)
        }
        carried += 1
    }
}
