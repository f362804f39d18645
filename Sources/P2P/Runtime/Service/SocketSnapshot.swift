public import StarlingDevP2P
import StarlingNAT
public import StarlingNodeCore
public import StarlingPrimitives

/// The state of a node's sockets: the part of a `NodeSnapshot` that `NodeService` adds.
public struct SocketSnapshot: Sendable {
    /// The TCP address and port where the node accepts connections; nil once it has stopped.
    public package(set) var listening: Endpoint?
    /// The local endpoint of each open connection.
    public package(set) var localEndpoints: [ConnectionID: Endpoint] = [:]
    /// The peer's endpoint for each open connection on a transport other than TCP.
    package var streamRemotes: [ConnectionID: Endpoint] = [:]
    /// The transport of each open connection: `tcp`, or a `Transport`'s name. Relayed connections have none.
    public package(set) var transports: [ConnectionID: String] = [:]
    /// The number of dials that failed on a `Transport`, and continued on the next one or on TCP.
    package var failedTransportDials: Int = 0
    /// The traffic counters since the node started.
    public package(set) var traffic = Traffic()
    /// The totals of each message type that has occurred.
    package var messages: [MessageTotals] = []
    /// The causes on this node's side that may explain why it has no peers, each with its remedy.
    package var localCauses: [String] = []

    package init() {}

    init(of driver: NodeDriver, listening: Endpoint?) {
        self.listening = listening
        localEndpoints = driver.connections.compactMapValues { $0.opened?.local }
        streamRemotes = driver.connections.compactMapValues { $0.opened?.streamRemote }
        transports = driver.connections.compactMapValues { $0.opened?.transport }
        failedTransportDials = driver.transports?.failedDialCount ?? 0
        localCauses = driver.diagnostics.localCauses
        messages = driver.messages.usedTotals
        traffic = driver.traffic
        traffic.bytesReceived = driver.setup.bytes.receivedBytes
        traffic.bytesSent = driver.setup.bytes.sentBytes
        traffic.datagramsReceived = driver.socket?.received ?? 0
        traffic.datagramsSent = driver.socket?.sent ?? 0
        traffic.datagramsDropped = driver.socket?.dropped ?? 0
    }

    /// The peer's end of its connection. For an outbound connection, `Peer.endpoint` has the TCP port on any transport.
    package func remoteEndpoint(of peer: Peer) -> Endpoint { streamRemotes[peer.connection] ?? peer.endpoint }

    /// The name of a peer's transport, as users see it.
    package func transport(of peer: Peer) -> String {
        transports[peer.connection] ?? (peer.connection.isRelayed ? "relay" : "tcp")
    }
}

extension NodeSnapshot {
    /// The state of the node's sockets; empty if it has none, as in a simulation.
    public package(set) var sockets: SocketSnapshot {
        get { self[SocketSnapshot.self] ?? SocketSnapshot() }
        set { self[SocketSnapshot.self] = newValue }
    }
}
