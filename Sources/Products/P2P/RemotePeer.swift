public import StarlingDevP2P
public import StarlingMessaging
public import StarlingPrimitives

/// One connection to a peer. Once it has ended, `send` and `request` throw `MessageError.disconnected`.
public struct RemotePeer: Sendable, CustomStringConvertible {
    /// The peer's public key, address and client name.
    public let info: Peer

    private let node: P2PNode

    init(_ info: Peer, of node: P2PNode) { (self.info, self.node) = (info, node) }

    /// The peer's node ID, which the RLPx handshake has authenticated.
    public var id: NodeID { info.id }

    public var description: String { info.description }

    /// Sends a request, and returns the response of the peer's handler.
    ///
    /// By default, up to 16 requests per peer are in flight; others wait their turn. `timeout` includes that wait. A timeout or
    /// the cancellation of this task cancels the peer's handler.
    public func request<Request: P2PRequest>(
        _ request: Request, timeout: Duration = .seconds(10)
    ) async throws(MessageError) -> Request.Response {
        try await node.log.decode(response(to: request, timeout: timeout))
    }

    /// Sends a request without a response value, and waits until the peer's handler has returned.
    public func request<Request: P2PRequest>(
        _ request: Request, timeout: Duration = .seconds(10)
    ) async throws(MessageError) where Request.Response == NoResponse {
        _ = try await response(to: request, timeout: timeout)
    }

    private func response(to request: some P2PRequest, timeout: Duration) async throws(MessageError) -> EncodedValue {
        try await node.perform(.request(PreparedMessage(request), to: info, timeout: timeout.clampedTimeout)).value
    }

    /// Opens a byte stream, and waits until the peer accepts it with `P2PNode.streams(of:)`.
    ///
    /// - Parameter header: describes the stream to the peer, in at most 16 KiB.
    /// - Throws: `unsupported` if the peer doesn't serve the header's type; `timedOut` if it doesn't accept the stream;
    ///   `busy` if this node has 32 streams open to the peer.
    public func openStream(
        _ header: some P2PMessage, timeout: Duration = .seconds(10)
    ) async throws(MessageError) -> PeerStream {
        let outcome = try await node.perform(
            .openStream(PreparedMessage(header), to: info, timeout: timeout.clampedTimeout))
        guard let handle = outcome.stream else { throw .disconnected }
        return PeerStream(handle, of: node)
    }

    /// Sends a one-way message. Messages of one type arrive in order.
    ///
    /// The call waits while the peer's application has 1 MiB of this node's messages unread. It returns when the message
    /// is queued on the connection, which doesn't prove delivery; use a request for that.
    ///
    /// - Throws: `backpressure` if the wait exceeds `timeout`.
    public func send(_ message: some P2PMessage, timeout: Duration = .seconds(30)) async throws(MessageError) {
        try await node.perform(.send(PreparedMessage(message), to: info, timeout: timeout.clampedTimeout))
    }

    /// Stops the redialing that `P2PNode.connect` started, and closes the connection, or the newer one that replaced it.
    ///
    /// Discovery doesn't reconnect the two nodes, except in a permissioned network. A peer that has called `connect` itself does.
    public func disconnect() async {
        try? await node.service.removeStaticPeer(id)
        _ = try? await node.perform(.disconnect(info))
    }
}
