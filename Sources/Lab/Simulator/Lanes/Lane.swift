import StarlingDevP2P
import StarlingNAT
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO

/// An execution context that runs a subset of the nodes on one thread.
///
/// A lane mutates only the node that it is running; any change to shared state is an `Effect`. In a single-threaded
/// run, the simulation performs each effect immediately. In a parallel run, each lane buffers its effects in a
/// `Window`, and the simulation afterwards performs (commits) those of all lanes in single-threaded order.
final class Lane {
    /// An operation on shared state: the network, the event queue, the trace or an observer.
    enum Effect {
        case schedule(ScheduledInput.Kind, at: Instant)
        /// Replaces `schedule` for an input that is due in the same window, and therefore stays in the window's local queue.
        case scheduledLocally
        case datagram([UInt8], to: Int, left: Instant)
        indirect case dial(ConnectionID, to: Endpoint, PublicKey)
        indirect case reach(ReachOrder, attempt: Int)
        case bytes([UInt8], ConnectionID, VirtualConnection, left: Instant)
        /// Closes the remote end after the connection's in-flight bytes have arrived.
        case closed(Remote, after: VirtualConnection?)
        case multicast([UInt8])
        case trace(Trace.Event)
        indirect case event(NodeEvent)
        case reply(Reply)
        /// The node had a fatal disk failure or a power cut.
        case halted
    }

    /// The simulation owns the lane, and so outlives it.
    unowned(unsafe) var simulation: Simulation! = nil
    var now: Instant
    var shared: SharedResults
    var window: Window?

    init(now: Instant, shared: SharedResults) {
        self.now = now
        self.shared = shared
    }

    /// Calls `body` with this lane's cache of pure function results, such as recovered keys.
    func withSharedResults(_ body: () -> Void) { SharedResults.current.withValue(shared, operation: body) }

    /// Advances the clock and dispatches an input. The input is dropped if the node has crashed since it was scheduled,
    /// and deferred if the node is paused.
    func deliver(_ input: ScheduledInput, at moment: Instant) {
        now = max(now, moment)
        let node = simulation.nodes[Int(input.node)]
        let isStart = if case .start = input.kind { true } else { false }
        guard node.isRunning != isStart, node.incarnation == input.incarnation else { return }
        guard !node.isPaused else { return node.deferredInputs.append((input.kind, moment)) }
        dispatch(input.kind, to: node, at: moment)
    }

    /// Buffers an effect until the window ends, or performs it immediately outside a window.
    func enqueue(_ effect: Effect, _ node: SimulatedNode) {
        if let window { window.effects.append(effect) } else { simulation.perform(effect, of: node) }
    }

    /// Schedules an input for the current node.
    func schedule(_ kind: ScheduledInput.Kind, at moment: Instant, _ node: SimulatedNode) {
        guard let window, moment < window.end else { return enqueue(.schedule(kind, at: moment), node) }
        window.schedule(ScheduledInput(node: Int32(node.index), incarnation: node.incarnation, kind: kind), at: moment)
    }
}
