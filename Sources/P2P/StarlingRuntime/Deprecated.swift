public import DevP2P
public import NodeCore
public import NodeRecord
public import Primitives

// Source compatibility with earlier releases. `snapshot` replaces all of these.
extension NodeService {
    /// The number of peers, the start time and the record.
    @available(*, deprecated, message: "use snapshot.status")
    public var status: NodeStatus { get throws(NodeServiceError) { try snapshot.status } }

    /// The connected peers, in the order of their connections.
    @available(*, deprecated, message: "use snapshot.peers")
    public var peers: [PeerStatus] { get throws(NodeServiceError) { try snapshot.peers } }

    /// A connection's local endpoint; nil if it isn't open.
    @available(*, deprecated, message: "use snapshot.sockets.localEndpoints")
    public func localEndpoint(of connection: ConnectionID) throws(NodeServiceError) -> Endpoint? {
        try snapshot.sockets.localEndpoints[connection]
    }

    /// The uploaded bytes, and what the upload limits have delayed or dropped.
    @available(*, deprecated, message: "use snapshot.upload")
    public var upload: UploadStatus { get throws(NodeServiceError) { try snapshot.upload } }

    /// The messages of the node's capabilities.
    @available(*, deprecated, message: "use snapshot.capabilities")
    public var capabilities: [CapabilityStatus] { get throws(NodeServiceError) { try snapshot.capabilities } }

    /// The node's signed record in discovery.
    @available(*, deprecated, message: "use snapshot.status.record")
    public var localRecord: NodeRecord? { get throws(NodeServiceError) { try snapshot.status.record } }

    /// The URL by which others can dial the node.
    @available(*, deprecated, message: "use snapshot.enode")
    public var enode: EnodeURL? { get throws(NodeServiceError) { try snapshot.enode } }

    /// The traffic of the sockets.
    @available(*, deprecated, message: "use snapshot.sockets.traffic")
    public var traffic: Traffic { get throws(NodeServiceError) { try snapshot.sockets.traffic } }
}
