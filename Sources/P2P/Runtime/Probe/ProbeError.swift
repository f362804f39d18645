public import StarlingDevP2P
import StarlingEthCrypto
public import StarlingNodeCore
public import StarlingPrimitives

/// The reason that a probe failed.
public enum ProbeError: Error, Sendable, CustomStringConvertible {
    /// The URL has no host.
    case noAddress
    /// The URL's host name has no address.
    case hostNotFound(HostNotFound)
    /// The URL has port 0.
    case invalidPort(UInt16)
    /// The TCP connection failed, or a node with another key responded to a discv4 ping.
    case unreachable(Endpoint, reason: String)
    /// The connection ended before the peer's Hello.
    case closed(Endpoint, CloseCause)
    /// The node didn't respond in time.
    case noAnswer(Endpoint)
    /// The lookup didn't find the node with this key, or the node didn't respond.
    case notFound(PublicKey)
    /// The probe's own UDP socket can't be opened.
    case socket(BindError)

    public var description: String {
        switch self {
        case .noAddress: "the URL has no host to connect to"
        case .hostNotFound(let error): "\(error)"
        case .invalidPort(let port): "port \(port) is not a valid port to connect to"
        case .unreachable(let endpoint, let reason): "\(endpoint) can't be reached: \(reason)"
        case .closed(let endpoint, let cause): "\(endpoint) closed the connection before sending its Hello: \(cause)"
        case .noAnswer(let endpoint): "\(endpoint) doesn't respond"
        case .notFound(let key): "the node \(key.nodeID.hex) wasn't found: no responding node knows it"
        case .socket(let error): "\(error)"
        }
    }
}
