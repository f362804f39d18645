/// Measures how long conditions have been true without progress.
struct Timers<Key: Hashable & Sendable>: Sendable {
    private var running: [Key: (value: UInt64, since: Int)] = [:]

    /// Returns how long `condition` has been true while `value` has stayed the same, in the unit of `time`.
    mutating func age(_ key: Key, of value: UInt64? = 0, while condition: Bool, at time: Int) -> Int {
        guard condition, let value else {
            reset(key)
            return 0
        }
        if let timer = running[key], timer.value == value { return time - timer.since }
        running[key] = (value, time)
        return 0
    }

    mutating func reset(_ key: Key) { running[key] = nil }
}
