public import StarlingDevP2P
public import StarlingMessaging

extension MessageProtocol {
    /// Sets an asynchronous handler for one type of request.
    ///
    /// Each request gets its own task, within `maxConcurrentHandlers` and `maxConcurrentHandlersPerPeer`. The task is
    /// cancelled if the requester cancels, times out or disconnects, or if this node stops. Throw `RequestRejection` to
    /// send a reason to the requester.
    ///
    /// The simulator runs the handler to completion in one step, so there it must not wait for another request.
    @_disfavoredOverload
    public mutating func handle<Request: P2PRequest>(
        _ type: Request.Type, _ handler: @escaping @Sendable (Request, Peer) async throws -> Request.Response
    ) {
        add(RequestHandler(handler) { BlockingExecutor.run($0) })
    }

    /// Sets an asynchronous handler for a request without a response value.
    public mutating func handle<Request: P2PRequest>(
        _ type: Request.Type, _ handler: @escaping @Sendable (Request, Peer) async throws -> Void
    ) where Request.Response == NoResponse {
        handle(type) { (request, peer) async throws -> NoResponse in
            try await handler(request, peer)
            return NoResponse()
        }
    }
}
