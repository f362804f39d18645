/// Actions in the order of their times. Those of one moment keep the order in which they were added.
package struct ActionQueue<Action> {
    /// The next one is last.
    private var entries: [(at: Double, action: Action)]

    package init(_ planned: [(Double, Action)] = []) {
        entries = planned.enumerated().sorted { ($0.element.0, $0.offset) > ($1.element.0, $1.offset) }.map(\.element)
    }

    /// - Complexity: O(n) in the number of earlier actions.
    package mutating func add(_ action: Action, at second: Double) {
        entries.insert((second, action), at: (entries.lastIndex { $0.at > second } ?? -1) + 1)
    }

    /// Removes the next action, unless it is later than `second`.
    package mutating func next(until second: Double) -> (at: Double, action: Action)? {
        entries.last.flatMap { $0.at <= second ? entries.removeLast() : nil }
    }
}
