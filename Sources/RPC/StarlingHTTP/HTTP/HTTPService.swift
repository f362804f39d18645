import Foundation
package import NIOCore
import NIOHTTP1
package import SansIO

/// What becomes of a request. It is decided when the head has arrived, so nobody sends a body, or has it kept, in vain.
package enum HTTPPlan: Sendable {
    /// Computes the response, in a task of its own. It gets the body, or nil if that is too large.
    package typealias Answer = @Sendable (_ body: [UInt8]?) async -> HTTPResponse

    /// Sends this response without reading the request's body.
    case respond(HTTPResponse)
    /// The task starts on the connection's event loop, which it must not block: see `ServerLoop.leave`.
    case answerOnLoop(Answer)
    /// The connection becomes a WebSocket for calls and subscriptions.
    case upgrade(StreamService)
    /// The connection becomes a `WebSocketByteStream`, and passes to a new owner, which must limit and close it.
    case handOver(maxMessageBytes: Int, to: @Sendable (any Channel) -> Void)

    /// Computes the response on Swift's cooperative pool.
    package static func answer(_ answer: @escaping Answer) -> HTTPPlan {
        .answerOnLoop { body in await ServerLoop.leave { await answer(body) } }
    }

    /// A route that is only read. Programs that watch nodes often send HEAD, which `HTTPConnection` answers without the body.
    ///
    /// - Parameter allowed: the methods that the path has, for those who send another one (RFC 9110, section 15.5.6).
    package static func view(
        _ request: HTTPRequest, allowed: String = "GET, HEAD", _ answer: @escaping @Sendable () async -> HTTPResponse
    ) -> HTTPPlan {
        guard request.method != .GET, request.method != .HEAD else { return .answer { _ in await answer() } }
        let text = "\(request.method.rawValue) isn't allowed here, only \(allowed)\n"
        return .respond(HTTPResponse(.methodNotAllowed, text: text).adding(["Allow": allowed]))
    }
}

/// What the connections of a server have in common.
package struct HTTPService: Sendable {
    /// Maximum size of a request's body in bytes.
    package let maxBodyBytes: Int
    /// Unix time.
    package let now: @Sendable () -> Instant
    /// Called on an event loop, so it must not take long.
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
