import StarlingBencode
import StarlingDevP2P
import StarlingSansIO

/// The keys that this node provides and the items that it republishes, and when each is due.
struct Publications: Sendable {
    static let maxKeys: Int = 16_384
    private static let interval: Duration = .seconds(15 * 60)

    private var ports: [Hash20: UInt16?] = [:]
    private var items: [Hash20: DHTItem] = [:]
    private var schedule: DeadlineHeap<Hash20> = DeadlineHeap()

    var count: Int { schedule.count }
    var deadline: Instant? { schedule.next }

    /// Nil if this node doesn't provide the key.
    func providedPort(of key: Hash20, implied: UInt16) -> UInt16? { ports[key].map { $0 ?? implied } }

    func hasCapacity(for key: Hash20) -> Bool { count < Self.maxKeys || schedule[key] != nil }

    /// Repeats a `provide` or `put` task from now on.
    mutating func add(_ task: DHTTask, _ context: inout DHTContext) {
        if case .provide(let port) = task.goal { ports[task.key] = .some(port) }
        if let item = task.item, item.sequence >= items[task.key]?.sequence ?? -1 { items[task.key] = item }
        schedule.set(task.key, to: context.time(after: Self.interval))
    }

    /// Replaces a republished item that a put has superseded, or that has lost a conflict.
    mutating func update(after task: DHTTask, to item: DHTItem) {
        if let old = items[task.key], item.sequence >= old.sequence || old == task.item { items[task.key] = item }
    }

    mutating func remove(_ key: Hash20) {
        (ports[key], items[key]) = (nil, nil)
        schedule.set(key, to: nil)
    }

    /// Makes all keys due at this time at the latest.
    mutating func advance(to time: Instant) {
        for key in Array(ports.keys) + items.keys { schedule.set(key, to: min(time, schedule[key] ?? time)) }
    }

    /// Returns the tasks of the next key that is due, and schedules it again.
    mutating func popDue(_ context: inout DHTContext) -> [DHTTask]? {
        guard let key = schedule.popDue(context.now) else { return nil }
        schedule.set(key, to: context.time(after: Self.interval))
        let goals: [DHTTask.Goal?] = [ports[key].map { .provide(port: $0) }, items[key].map { .put($0, cas: nil) }]
        return goals.compactMap { $0.map { DHTTask(key: key, goal: $0, origin: .maintenance) } }
    }
}
