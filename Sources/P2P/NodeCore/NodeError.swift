/// An error that prevents a node from being created or from continuing. The message includes the remedy.
public enum NodeError: Error, Sendable, CustomStringConvertible {
    /// The store belongs to another chain, or can't be read.
    case storage(String)
    /// The stored chain doesn't match the configuration: its forks differ, or it was stored without being executed.
    case genesis(String)
    /// The local node record (ENR) can't be created.
    case record(String)

    public var description: String {
        switch self {
        case .storage(let text), .genesis(let text), .record(let text): text
        }
    }
}
