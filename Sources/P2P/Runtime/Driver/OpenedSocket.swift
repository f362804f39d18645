import StarlingPrimitives

/// The endpoints and the transport of an open connection.
struct OpenedSocket: Sendable {
    let local: Endpoint?
    /// The peer's endpoint on a transport other than TCP.
    let streamRemote: Endpoint?
    let transport: String
}

extension ConnectionHandler {
    var socket: OpenedSocket { OpenedSocket(local: localEndpoint, streamRemote: streamRemote, transport: transport) }
}
