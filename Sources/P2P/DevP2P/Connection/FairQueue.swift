import DequeModule

/// Several first-in, first-out lanes that take turns, so that each gets an equal share of the cost that is served. A cheap element
/// of an idle lane is served next, and no lane starves (self-clocked fair queueing; Golestani, INFOCOM 1994).
///
/// - Complexity: O(lanes with elements) per call.
package struct FairQueue<Lane: Equatable & Sendable, Element: Sendable>: Sendable {
    /// The virtual time at which an element is served, and its place in the order of arrival.
    private typealias Turn = (time: Int64, sequence: UInt64)

    /// None is empty.
    private var lanes: [(lane: Lane, entries: Deque<(turn: Turn, element: Element)>)] = []
    private var virtualTime: Int64 = 0
    private var lastSequence: UInt64 = 0

    package init() {}

    package var isEmpty: Bool { lanes.isEmpty }

    /// The element that `popFirst` would return.
    package var first: Element? { next.flatMap { lanes[$0].entries.first?.element } }

    /// The queue is usually empty, and generic code is slow to find that out.
    private var next: Int? {
        isEmpty ? nil : (0..<lanes.count).min { lanes[$0].entries[0].turn < lanes[$1].entries[0].turn }
    }

    /// - Parameter isAhead: selects other lanes whose present elements this one must not overtake.
    package mutating func append(
        _ element: Element, to lane: Lane, cost: Int, behind isAhead: (Lane) -> Bool = { _ in false }
    ) {
        var start = virtualTime
        for other in lanes where other.lane == lane || isAhead(other.lane) {
            start = max(start, other.entries.last?.turn.time ?? start)
        }
        lastSequence += 1
        let index = lanes.firstIndex { $0.lane == lane } ?? lanes.count
        if index == lanes.count { lanes.append((lane, [])) }
        lanes[index].entries.append(((start + Int64(cost), lastSequence), element))
    }

    package mutating func popFirst() -> (lane: Lane, element: Element)? {
        guard let index = next, let (turn, element) = lanes[index].entries.popFirst() else { return nil }
        let lane = lanes[index].lane
        if lanes[index].entries.isEmpty { lanes.remove(at: index) }
        virtualTime = lanes.isEmpty ? 0 : turn.time
        return (lane, element)
    }

    /// Removes and returns some elements of a lane.
    package mutating func remove(from lane: Lane, where isRemoved: (Element) -> Bool) -> [Element] {
        guard let index = lanes.firstIndex(where: { $0.lane == lane }) else { return [] }
        let removed = lanes[index].entries.map(\.element).filter(isRemoved)
        lanes[index].entries.removeAll { isRemoved($0.element) }
        if lanes[index].entries.isEmpty { lanes.remove(at: index) }
        return removed
    }
}
