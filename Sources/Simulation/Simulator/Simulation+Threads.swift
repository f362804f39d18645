import Dispatch
import Links
import Primitives
import SansIO

// Several threads, with the trace of one. Nothing reaches another node sooner than the shortest delay of a link, so for that long
// nodes can run side by side.
extension Simulation {
    /// The number of threads of `run(for:)`. It must be 1 while a disk can end its node.
    package var threads: Int {
        get { max(1, lanes.count) }
        set {
            lanes = (0..<(newValue > 1 ? newValue : 0)).map { index in
                let other = Lane(now: now, shared: index == 0 ? lane.shared : SharedResults())
                other.simulation = self
                return other
            }
        }
    }

    /// The length of a window; nil if one thread must do all. A dial asks the far NAT at once, multicast ignores the links, and
    /// observers look at nodes as they are.
    var lookahead: Duration? {
        guard !lanes.isEmpty, !network.hasNAT, !needsOneThread, observer == nil, inputObserver == nil else {
            return nil
        }
        let least = min(network.leastDistance, links.connectTimeout)
        return least > .zero ? least : nil
    }

    /// With fewer happenings in a window, it costs more to wake a thread than it brings.
    private static let leastForThreads = 16

    /// Lets all happen that is due before `end`.
    func runWindow(before end: Instant) {
        let windows = lanes.map { _ in Window(end: end) }
        var ranks = 0
        while queue.nextMoment ?? end < end, let (at, happening) = queue.next() {
            windows[Int(happening.node) % windows.count].queued.append((at, ranks, happening))
            ranks += 1
        }
        for (lane, window) in zip(lanes, windows) { (lane.now, lane.window) = (now, window) }
        // No two lanes have a node in common.
        nonisolated(unsafe) let lanes = lanes
        let run: @Sendable (Int) -> Void = { index in
            lanes[index].sharing { lanes[index].window?.run(in: lanes[index]) }
        }
        if ranks < Self.leastForThreads {
            lanes.indices.forEach(run)
        } else {
            DispatchQueue.concurrentPerform(iterations: lanes.count, execute: run)
        }
        while let window = first(of: windows) { window.carryNext(in: self, ranks: &ranks) }
    }

    /// The window whose next step is the earliest; nil if all are carried.
    private func first(of windows: [Window]) -> Window? {
        var first: (window: Window, next: (at: Instant, rank: Int))?
        for window in windows {
            if let next = window.next, first.map({ next < $0.next }) ?? true { first = (window, next) }
        }
        return first?.window
    }
}
