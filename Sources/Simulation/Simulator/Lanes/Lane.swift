import DevP2P
import Links
import NodeCore
import Primitives
import Reach
import SansIO

/// Runs nodes on one thread. It changes only the node whose turn it is; what concerns others, it posts.
///
/// Outside of a window the simulation carries each post at once. In a window the lane keeps its posts, and the simulation carries
/// those of all lanes afterwards, in the order in which one thread would have made them.
final class Lane {
    /// What a node does to the network, to the queue, or to those who watch.
    enum Post {
        case schedule(Happening.Kind, at: Instant)
        /// In the place of `schedule` for what happens in the same window: the lane has kept it.
        case kept
        case datagram([UInt8], to: Int, left: Instant)
        indirect case dial(ConnectionID, to: Endpoint, PublicKey)
        indirect case order(ReachOrder, attempt: Int)
        case bytes([UInt8], ConnectionID, VirtualConnection, left: Instant)
        /// Closes the far end, after the bytes of the connection that are under way.
        case closed(Remote, after: VirtualConnection?)
        case multicast([UInt8])
        case trace(Trace.Event)
        indirect case event(NodeEvent)
        case reply(Reply)
        /// Its disk has ended the node.
        case halted
    }

    /// It owns the lane.
    unowned(unsafe) var simulation: Simulation! = nil
    var now: Instant
    let shared: SharedResults
    var window: Window?

    init(now: Instant, shared: SharedResults) { (self.now, self.shared) = (now, shared) }

    /// Calls `body` with the results that the nodes of this lane share.
    func sharing(_ body: () -> Void) { SharedResults.current.withValue(shared, operation: body) }

    /// Lets something happen, unless it was meant for an earlier life of its node.
    func take(_ happening: Happening, at moment: Instant) {
        now = max(now, moment)
        let node = simulation.nodes[Int(happening.node)]
        let isStart = if case .start = happening.kind { true } else { false }
        guard node.isRunning != isStart, node.life == happening.life else { return }
        guard !node.isPaused else { return node.missed.append((happening.kind, moment)) }
        happen(happening.kind, to: node, at: moment)
    }

    func post(_ post: Post, _ node: SimulatedNode) {
        if let window { window.posts.append(post) } else { simulation.carry(post, of: node) }
    }

    /// Schedules an input for the node whose turn it is.
    func schedule(_ kind: Happening.Kind, at moment: Instant, _ node: SimulatedNode) {
        guard let window, moment < window.end else { return post(.schedule(kind, at: moment), node) }
        window.keep(Happening(node: Int32(node.index), life: node.life, kind: kind), at: moment)
    }
}
