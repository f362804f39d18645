public import DevP2P
public import NodeCore
public import Primitives

/// The state of a node's sockets: the part of a `NodeSnapshot` that `NodeService` adds.
public struct SocketSnapshot: Sendable {
    /// The TCP address and port where the node accepts connections; nil once it has stopped.
    public package(set) var listening: Endpoint?
    /// The local endpoint of each open connection.
    public package(set) var localEndpoints: [ConnectionID: Endpoint] = [:]
    /// The traffic counters since the node started.
    public package(set) var traffic = Traffic()
    /// The causes on this node's side that may explain why it has no peers, each with its remedy.
    package var localCauses: [String] = []

    package init() {}
}

extension NodeSnapshot {
    /// The state of the node's sockets; empty if it has none, as in a simulation.
    public package(set) var sockets: SocketSnapshot {
        get { self[SocketSnapshot.self] ?? SocketSnapshot() }
        set { self[SocketSnapshot.self] = newValue }
    }
}
