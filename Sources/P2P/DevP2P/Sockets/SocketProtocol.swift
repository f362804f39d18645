package import StarlingSansIO

/// A protocol other than devp2p, such as BitTorrent, that runs on the node core with TCP and UDP ports of its own.
///
/// Like a `Capability`, it is a deterministic state machine: it takes time and randomness from the context, and leaves
/// disk access to jobs. Register it with a `SocketHostConfiguration`.
package protocol SocketProtocol: Sendable {
    /// A request from the application. It is plain data, so that it can be recorded; the result is an event.
    associatedtype Command: Sendable
    associatedtype Event: Sendable

    /// When to deliver `SocketInput.deadlineReached`; nil for never. It is read after each input, so it must be cheap.
    var deadline: Instant? { get }

    var namedMetrics: [NamedMetric] { get }

    mutating func handle(_ input: SocketInput, _ context: inout SocketContext<Event>)

    mutating func handle(command: Command, _ context: inout SocketContext<Event>)
}
