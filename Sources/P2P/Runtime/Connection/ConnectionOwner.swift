import StarlingDevP2P

/// Receives a connection's events. All calls are on the connection's event loop.
protocol ConnectionOwner: AnyObject, Sendable {
    /// The TCP connection is open; the RLPx handshake begins.
    func connectionOpened(_ connection: ConnectionHandler)

    /// The events since the last batch, in order. After handling them the owner calls `acknowledge(weight)` on any
    /// thread; the connection stops reading while too many events are unhandled.
    func connection(_ connection: ConnectionHandler, received events: [ConnectionEvent], weight: Int)

    /// Messages of this size have left the connection's queue.
    func connection(_ connection: ConnectionHandler, wrote bytes: Int)

    /// Bytes have arrived that the node's `Downlink` should know of.
    func connection(_ connection: ConnectionHandler, measured arrival: Arrival)

    /// The socket is closed, or the dial has failed. Called once, after all events.
    func connectionClosed(_ connection: ConnectionHandler)
}

extension ConnectionOwner {
    func connection(_ connection: ConnectionHandler, measured arrival: Arrival) {}
    func connection(_ connection: ConnectionHandler, wrote bytes: Int) {}
}
