package import NIOCore
package import NIOHTTP1

/// A complete response. `HTTPConnection` adds the headers `Content-Length`, `Date` and `Connection`.
package struct HTTPResponse: Sendable {
    package let status: HTTPResponseStatus
    package private(set) var headers: HTTPHeaders
    package let body: ByteBuffer

    package init(_ status: HTTPResponseStatus, _ headers: HTTPHeaders = [:], body: ByteBuffer = ByteBuffer()) {
        (self.status, self.headers, self.body) = (status, headers, body)
    }

    package init(_ status: HTTPResponseStatus, text: String, type: String = "text/plain; charset=utf-8") {
        self.init(status, ["Content-Type": type], body: ByteBuffer(string: text))
    }

    package init(_ status: HTTPResponseStatus = .ok, json: [UInt8]) {
        self.init(status, json: ByteBuffer(bytes: json))
    }

    package init(_ status: HTTPResponseStatus = .ok, json: ByteBuffer) {
        self.init(status, ["Content-Type": "application/json"], body: json)
    }

    package func adding(_ more: HTTPHeaders) -> HTTPResponse {
        var response = self
        response.headers.add(contentsOf: more)
        return response
    }
}
