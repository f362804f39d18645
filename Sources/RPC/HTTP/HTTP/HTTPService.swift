import Foundation
package import NIOCore
import NIOHTTP1
package import StarlingSansIO

/// How a request is handled. It is decided from the request head, so the body of a rejected request is never buffered.
package enum HTTPPlan: Sendable {
    /// Computes the response in its own task. `body` is nil if it exceeds the size limit.
    package typealias Answer = @Sendable (_ body: [UInt8]?) async -> HTTPResponse

    /// Sends this response without reading the request's body.
    case respond(HTTPResponse)
    /// Computes the response in a task on the connection's event loop, which it must not block; see `ServerLoop.leave`.
    case answerOnLoop(Answer)
    /// The connection becomes a WebSocket for calls and subscriptions.
    case upgrade(StreamService)
    /// The connection becomes a `WebSocketByteStream`, and passes to a new owner, which must limit and close it.
    case handOver(maxMessageBytes: Int, to: @Sendable (any Channel) -> Void)

    /// Computes the response on Swift's cooperative pool.
    package static func answer(_ answer: @escaping Answer) -> HTTPPlan {
        .answerOnLoop { body in await ServerLoop.leave { await answer(body) } }
    }

    /// Returns the plan for a read-only route, which accepts GET and HEAD.
    ///
    /// Monitoring tools often send HEAD, for which `HTTPConnection` omits the body.
    ///
    /// - Parameter allowed: the `Allow` header of the 405 response to any other method (RFC 9110, section 15.5.6).
    package static func view(
        _ request: HTTPRequest, allowed: String = "GET, HEAD", _ answer: @escaping @Sendable () async -> HTTPResponse
    ) -> HTTPPlan {
        guard request.method != .GET, request.method != .HEAD else { return .answer { _ in await answer() } }
        let text = "\(request.method.rawValue) isn't allowed here, only \(allowed)\n"
        return .respond(HTTPResponse(.methodNotAllowed, text: text).adding(["Allow": allowed]))
    }
}

/// The configuration and the router that all HTTP connections of a server share.
package struct HTTPService: Sendable {
    /// Maximum size of a request's body in bytes.
    package let maxBodyBytes: Int
    /// Unix time.
    package let now: @Sendable () -> Instant
    /// Routes a request. It runs on an event loop, so it must be fast.
    package let plan: @Sendable (HTTPRequest) -> HTTPPlan

    package init(
        maxBodyBytes: Int, now: @escaping @Sendable () -> Instant, plan: @escaping @Sendable (HTTPRequest) -> HTTPPlan
    ) {
        self.maxBodyBytes = maxBodyBytes
        self.now = now
        self.plan = plan
    }

    /// The system's Unix time.
    package static let systemTime: @Sendable () -> Instant = {
        Instant(nanoseconds: Int64(Date().timeIntervalSince1970 * 1e9))
    }
}
