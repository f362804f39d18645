public import DevP2P
public import Primitives
public import StarlingMessaging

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
    /// Up to 16 requests per peer are in flight; others wait their turn. `timeout` includes that wait.
    public func request<Request: P2PRequest>(
        _ request: Request, timeout: Duration = .seconds(10)
    ) async throws(MessageError) -> Request.Response {
        let response: [UInt8] = try await node.perform(.request(Envelope(request), to: info, timeout: timeout)).payload
        return try MessageCoding.decode(from: response)
    }

    /// Sends a one-way message. Messages of one type arrive in order.
    ///
    /// The call waits while the peer's application has 1 MiB of this node's messages unread. It returns when the message
    /// is queued on the connection, which doesn't prove delivery; use a request for that.
    ///
    /// - Throws: `backpressure` if the wait exceeds `timeout`.
    public func send(_ message: some P2PMessage, timeout: Duration = .seconds(30)) async throws(MessageError) {
        try await node.perform(.send(Envelope(message), to: info, timeout: timeout))
    }

    /// Stops the redialing that `P2PNode.connect` started, and closes the connection, or the newer one that replaced it.
    public func disconnect() async {
        try? await node.service.removePeer(id)
        _ = try? await node.perform(.disconnect(info))
    }
}
