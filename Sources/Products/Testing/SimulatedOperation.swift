import StarlingP2P
import StarlingSimulator
import Synchronization

/// An operation that has started on a simulated node's `MessageProtocol`.
struct SimulatedOperation {
    private final class Slot: Sendable {
        let value: Mutex<Result<MessageCommand.Outcome, MessageError>?> = Mutex(nil)
    }

    private let simulation: Simulation
    private let node: SimulatedNode
    private let name: CapabilityName
    private let ticket: UInt64
    private let slot: Slot = .init()

    init(_ operation: MessageCommand.Operation, at node: SimulatedNode, in simulation: Simulation) throws(MessageError)
    {
        guard node.isRunning else { throw .stopped }
        guard let name = node.core.host(CapabilityHost<MessageProtocol>.self)?.capability.capabilityName else {
            throw .connectionFailed("node \(node.index) has no MessageProtocol; pass one to Simulation.add")
        }
        self.simulation = simulation
        self.node = node
        self.name = name
        ticket = node.nextTicket()
        let reply = MessageCommand.Reply { [slot] result in slot.value.withLock { $0 = result } }
        simulation.handle(.command(name, MessageCommand(operation, ticket: ticket, reply: reply)), at: node)
    }

    /// Nil while the operation is pending.
    var result: Result<MessageCommand.Outcome, MessageError>? { slot.value.withLock { $0 } }

    /// Runs the simulation until the operation completes, and cancels it after the timeout.
    @discardableResult
    func wait(_ timeout: Duration) throws(MessageError) -> MessageCommand.Outcome {
        // Slightly longer than the operation's own timeout, so that the protocol reports it.
        _ = simulation.run(until: { _ in result != nil }, limit: timeout.clampedTimeout + .milliseconds(1))
        if let result { return try result.get() }
        cancel()
        throw node.isRunning ? .timedOut(timeout.clampedTimeout) : .stopped
    }

    func cancel() {
        guard node.isRunning, result == nil else { return }
        simulation.handle(.command(name, MessageCommand(.cancel, ticket: ticket, reply: ReplyTo { _ in })), at: node)
    }
}
