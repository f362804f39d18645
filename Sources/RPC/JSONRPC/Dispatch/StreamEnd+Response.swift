import NIOCore
import StarlingHTTP

extension StreamEnd {
    /// The error response that tells a client why its connection is closed; nil if the server is stopping.
    package var response: [UInt8]? {
        let error: RPCError? =
            switch self {
            case .stopping: nil
            case .broken: .parseError
            case .messageTooLarge, .tokenExpired: .invalidRequest(text)
            case .missedNotifications: .failed(text)
            case .slowReader: RPCError(code: -32005, message: "limit exceeded: \(text)")
            }
        return error.map { Array(buffer: RPCResponse($0).text) }
    }
}
