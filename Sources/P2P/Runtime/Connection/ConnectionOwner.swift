import StarlingDevP2P

/// Receives a connection's events. All calls are on the connection's event loop.
protocol ConnectionOwner: AnyObject, Sendable {
    /// The TCP connection is open; the RLPx handshake begins.
    func connectionOpened(_ connection: ConnectionHandler)

    /// The events since the last batch, in order. After handling them the owner calls `acknowledge(weight)` on any
    /// thread; the connection stops reading while too many events are unhandled.
    func connection(_ connection: ConnectionHandler, received events: [ConnectionEvent], weight: Int)

    /// The outbox has become congested because the peer reads slowly, or has drained.
    func connection(_ connection: ConnectionHandler, isCongested: Bool)

    /// A slow transfer from the peer has progressed.
    func connectionProgressed(_ connection: ConnectionHandler)

    /// The socket is closed, or the dial has failed. Called once, after all events.
    func connectionClosed(_ connection: ConnectionHandler)
}

extension ConnectionOwner {
    func connectionProgressed(_ connection: ConnectionHandler) {}
    func connection(_ connection: ConnectionHandler, isCongested: Bool) {}
}
