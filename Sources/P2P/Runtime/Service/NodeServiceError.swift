public import StarlingDevP2P
public import StarlingNodeCore

/// An error thrown by `NodeService`.
public enum NodeServiceError: Error, Sendable, CustomStringConvertible {
    /// A socket can't be bound.
    case bind(BindError)
    /// The node or one of its hosts can't be opened.
    case node(NodeError)
    /// `start` was already called, so hosts can't be added and the service can't be started again.
    case alreadyStarted
    /// The node isn't started yet, or has stopped.
    case notRunning
    /// The node already has a capability of this name and version.
    case capabilityExists(CapabilityName)
    /// The node has no capability of this name and version.
    case noSuchCapability(CapabilityName)
    /// The maximum number of nodes given by host name is reached.
    case tooManyNames(limit: Int)

    public var description: String {
        switch self {
        case .bind(let error): "\(error)"
        case .node(let error): "\(error)"
        case .alreadyStarted: "the node has already been started"
        case .notRunning: "the node isn't running"
        case .capabilityExists(let name): "the node already has the capability \(name)"
        case .noSuchCapability(let name): "the node has no capability \(name)"
        case .tooManyNames(let limit):
            "the limit of \(limit) peers with host names is reached: remove one, or use an IP address"
        }
    }
}
