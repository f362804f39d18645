import DequeModule
import StarlingBencode
import StarlingSansIO

/// A lookup to perform, and what to read or write at its end.
struct DHTTask: Hashable, Sendable {
    enum Goal: Hashable {
        case findNodes
        case get
        case getSigned(salt: [UInt8])
        case findProviders
        case put(DHTItem, cas: Int64?)
        case provide(port: UInt16?)
    }

    enum Origin: Hashable {
        case command(request: UInt64)
        /// The first lookup of our own ID. It bypasses the queue, which waits for it.
        case join
        /// A later lookup of our own ID.
        case refresh
        /// A bucket refresh, or a repeated `provide` or `put`.
        case maintenance
        case replication
        /// A put to this node only.
        case handover(DHTContact)
    }

    let key: Hash20
    let goal: Goal
    let origin: Origin

    var item: DHTItem? { if case .put(let item, _) = goal { item } else { nil } }
    var request: UInt64? { if case .command(let request) = origin { request } else { nil } }
    var heir: DHTContact? { if case .handover(let contact) = origin { contact } else { nil } }
}

/// The tasks that wait to start. Each of three lanes has its own limits, so bulk work never delays a `get`.
struct TaskQueue: Sendable {
    private struct Lane {
        var waiting: Deque<DHTTask> = []
        var running: Int = 0
        var commands: Int = 0

        var canStart: Bool { !waiting.isEmpty && running < TaskQueue.maxRunning }
    }

    /// The limit for the waiting commands of each lane, and for the node's own tasks.
    static let maxWaiting: Int = 32_768
    private static let maxRunning: Int = 32
    /// In a small network, every task queries every node. This rate stays well within their response budgets.
    private static let spacing: Duration = .milliseconds(20)
    private static let pacedLane: Int = 2

    private var lanes: [Lane] = [Lane(), Lane(), Lane()]
    /// The waiting tasks that aren't commands, so that none waits twice.
    private var background: Set<DHTTask> = []
    private var nextPacedStart: Instant = Instant(nanoseconds: 0)

    var count: Int { lanes.reduce(0) { $0 + $1.waiting.count } }
    var deadline: Instant? { lanes[Self.pacedLane].canStart ? nextPacedStart : nil }

    /// Returns false if the queue is full. The node's own tasks are periodic, so a dropped one is only postponed.
    @discardableResult
    mutating func append(_ task: DHTTask) -> Bool {
        let lane: Int = Self.lane(of: task)
        if task.request != nil {
            guard lanes[lane].commands < Self.maxWaiting else { return false }
            lanes[lane].commands += 1
        } else {
            guard background.count < Self.maxWaiting, background.insert(task).inserted else { return false }
        }
        lanes[lane].waiting.append(task)
        return true
    }

    /// Returns a task that may start now.
    mutating func pop(now: Instant) -> DHTTask? {
        guard let lane = lanes.indices.first(where: { lanes[$0].canStart }),
            lane != Self.pacedLane || nextPacedStart <= now, let task = lanes[lane].waiting.popFirst()
        else { return nil }
        if lane == Self.pacedLane { nextPacedStart = now + Self.spacing }
        if task.request != nil { lanes[lane].commands -= 1 } else { background.remove(task) }
        lanes[lane].running += 1
        return task
    }

    /// Reports the end of a task that `pop` has returned.
    mutating func ended(_ task: DHTTask) { lanes[Self.lane(of: task)].running -= 1 }

    /// The request numbers of the waiting commands.
    var requests: [UInt64] { lanes.flatMap { $0.waiting.compactMap(\.request) } }

    private static func lane(of task: DHTTask) -> Int {
        switch task.goal {
        case .get, .getSigned: 0
        case .findNodes: task.request == nil ? 1 : 0
        case .findProviders, .put: task.request == nil ? pacedLane : 1
        case .provide: pacedLane
        }
    }
}
