/// The reason why a request to a plugin failed. The associated value is the error message.
enum PluginError: Error, CustomStringConvertible {
    /// The plugin isn't listening, or closed the connection.
    case disconnected(String)
    /// The plugin didn't respond before the deadline.
    case timedOut(String)
    /// The plugin violated the protocol or reported a failure, or the node abandoned the request.
    case failed(String)

    var description: String {
        switch self {
        case .disconnected(let text), .timedOut(let text), .failed(let text): text
        }
    }
}
