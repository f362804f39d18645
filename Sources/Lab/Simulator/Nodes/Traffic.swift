/// The traffic counters of a node's access link since the start of the simulation, across restarts.
public struct Traffic: Sendable, Hashable {
    /// Bytes sent in datagrams and connections, without the headers of UDP, TCP and IP.
    public var bytesSent: UInt64 = 0
    /// Bytes received, counted in the same way.
    public var bytesReceived: UInt64 = 0
    /// The number of datagrams received.
    public var datagramsReceived: UInt64 = 0
    /// The number of connections opened, in both directions.
    public var connectionsOpened: UInt64 = 0

    public init() {}
}
