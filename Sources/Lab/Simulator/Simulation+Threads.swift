import Dispatch
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

// Conservative parallel simulation. No packet arrives sooner than the minimum link latency, so nodes can run in parallel for
// that long and still produce the single-threaded trace.
extension Simulation {
    /// The number of threads of `run(for:)`. It must be 1 while a disk failure can crash a node.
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

    /// The length of a `Window`; nil if the run must be single-threaded.
    ///
    /// NATs, multicast and observers need a single thread: a dial reads the remote NAT's state immediately, multicast
    /// bypasses the links, and observers read the current state of nodes.
    var lookahead: Duration? {
        guard !lanes.isEmpty, !network.hasNAT, !needsOneThread, observer == nil, inputObserver == nil else {
            return nil
        }
        let least = min(network.leastDistance, links.connectTimeout)
        return least > .zero ? least : nil
    }

    /// With fewer inputs in a window, waking a thread costs more than it saves.
    private static let minParallelInputs = 16

    /// Delivers all inputs that are due before `end`.
    func runWindow(before end: Instant) {
        let windows = lanes.map { _ in Window(end: end) }
        var ranks = 0
        while queue.nextMoment ?? end < end, let (at, input) = queue.next() {
            windows[Int(input.node) % windows.count].queued.append((at, ranks, input))
            ranks += 1
        }
        for (lane, window) in zip(lanes, windows) { (lane.now, lane.window) = (now, window) }
        // No two lanes have a node in common.
        nonisolated(unsafe) let lanes = lanes
        let run: @Sendable (Int) -> Void = { index in
            lanes[index].withSharedResults { lanes[index].window?.run(in: lanes[index]) }
        }
        if ranks < Self.minParallelInputs {
            lanes.indices.forEach(run)
        } else {
            DispatchQueue.concurrentPerform(iterations: lanes.count, execute: run)
        }
        while let window = first(of: windows) { window.commitNext(in: self, ranks: &ranks) }
    }

    /// Returns the window with the earliest uncommitted step; nil if all steps are committed.
    private func first(of windows: [Window]) -> Window? {
        var first: (window: Window, next: (at: Instant, rank: Int))?
        for window in windows {
            if let next = window.next, first.map({ next < $0.next }) ?? true { first = (window, next) }
        }
        return first?.window
    }
}
