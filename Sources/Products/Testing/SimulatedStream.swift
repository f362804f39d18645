public import StarlingP2P
public import StarlingSimulator

/// One end of a byte stream between simulated nodes, with the operations of `PeerStream`. Each runs the simulation until
/// it completes.
public struct SimulatedStream {
    let handle: StreamHandle
    let simulation: Simulation
    let node: SimulatedNode

    /// Returns the next bytes, or nil once the other end has finished and everything has been read.
    public func read(timeout: Duration = .seconds(30)) throws(MessageError) -> [UInt8]? {
        let chunks = try perform(.read, timeout: timeout).chunks
        return chunks.isEmpty ? nil : chunks.reduce(into: []) { $0 += $1 }
    }

    /// Writes bytes. Nothing reads during the call, so it times out if the other end would have more than 2 MiB unread.
    public func write(_ bytes: some Sequence<UInt8>, timeout: Duration = .seconds(30)) throws(MessageError) {
        try perform(.write(Array(bytes)), timeout: timeout)
    }

    /// Ends this end's direction after the bytes written so far.
    public func finish(timeout: Duration = .seconds(30)) throws(MessageError) { try perform(.finish, timeout: timeout) }

    /// Ends both directions. The other end receives the reason in `MessageError.rejected`.
    public func abort(_ reason: String = "the stream was aborted") {
        _ = try? perform(.close(reason: reason), timeout: .zero)
    }

    @discardableResult
    private func perform(_ operation: StreamOperation, timeout: Duration) throws(MessageError) -> MessageCommand.Outcome
    {
        try simulation.perform(.stream(handle, operation, timeout: timeout.clampedTimeout), at: node, within: timeout)
    }
}

extension SimulatedPeer {
    /// Opens a byte stream, lets the peer's node accept it, and returns both ends.
    public func openStream<Header: P2PMessage>(
        _ header: Header, acceptedBy other: SimulatedNode, timeout: Duration = .seconds(10)
    ) throws(MessageError) -> (local: SimulatedStream, remote: SimulatedStream) {
        let message = try PreparedMessage(header)
        let accept = try SimulatedOperation(.acceptStream(.of(Header.self)), at: other, in: simulation)
        defer { accept.cancel() }
        let open = MessageCommand.Operation.openStream(message, to: info, timeout: timeout.clampedTimeout)
        guard let local = try simulation.perform(open, at: node, within: timeout).stream,
            let remote = try accept.wait(timeout).stream
        else { throw .disconnected }
        return (
            SimulatedStream(handle: local, simulation: simulation, node: node),
            SimulatedStream(handle: remote, simulation: simulation, node: other)
        )
    }
}
