import NIOCore
import NIOHTTP1
import StarlingJSONRPC
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingHTTP
@testable import StarlingNodeRPC

@Suite("What the server reads in the head of a request, and the date of a response")
struct HTTPRequestTests {
    private func request(
        _ target: String, _ headers: HTTPHeaders = ["Host": "localhost"], version: HTTPVersion = .http1_1
    ) throws -> HTTPRequest {
        let head = HTTPRequestHead(version: version, method: .GET, uri: target, headers: headers)
        let address = try SocketAddress(ipAddress: "::1", port: 8545)
        return HTTPRequest(head, from: .unspecified, to: address)
    }

    @Test(arguments: [
        ("/", "/", ""), ("/health", "/health", ""), ("//health/", "/health", ""),
        ("/health?a=1?b#c?d", "/health", "a=1?b"),
        ("/health#?a", "/health", ""), ("?a", "/", "a"), ("*", "/*", ""), ("http://localhost", "/", ""),
        ("http://localhost?a", "/", "a"), ("http://localhost:1/health?a", "/health", "a"),
        ("/%68ealth", "/%68ealth", ""),
    ])
    func targets(_ target: String, _ path: String, _ query: String) throws {
        let request = try request(target)
        #expect(request.path == path && request.query == query)
    }

    @Test func hosts() throws {
        #expect(try request("/").hosts == ["localhost"])
        #expect(try request("http://other:1/x").hosts == ["other:1"])
        #expect(try request("http://other", [:]).hosts == ["other"])
        #expect(try request("/", [:]).hosts == [])
        #expect(try request("/", [:], version: .http1_0).hosts == ["[::1]"])
        #expect(try request("http://other", HTTPHeaders([("Host", "a"), ("host", "b")])).hosts == ["a", "b"])
    }

    @Test func anIPv4ClientOfADualStackSocketNeedsNoHost() throws {
        let head = HTTPRequestHead(version: .http1_0, method: .GET, uri: "/")
        let address = try SocketAddress(ipAddress: "::ffff:127.0.0.1", port: 8545)
        #expect(HTTPRequest(head, from: .loopback, to: address).hosts == ["127.0.0.1"])
    }

    @Test func parameters() throws {
        func parameters(_ query: String) throws -> [String] {
            try request("/?" + query).parameters.map { "\($0.name): \($0.value)" }
        }
        #expect(try parameters("") == [])
        #expect(try parameters("a=1%2B2&b&c=d=e&=f&") == ["a: 1+2", "b: ", "c: d=e", ": f", ": "])
        #expect(try parameters("a=%zz&b=+1") == ["a: %zz", "b: +1"])
    }

    @Test func headersOfOneName() throws {
        let request = try request("/", HTTPHeaders([("Origin", "a"), ("origin", "b"), ("Empty", "")]))
        #expect(request["ORIGIN"] == "a, b" && request["Empty"] == "" && request["Other"] == nil)
    }

    @Test(arguments: [
        (784_111_777, "Sun, 06 Nov 1994 08:49:37 GMT"), (0, "Thu, 01 Jan 1970 00:00:00 GMT"),
        (1_709_251_199, "Thu, 29 Feb 2024 23:59:59 GMT"),
    ])
    func dates(_ seconds: UInt64, _ text: String) {
        var date = HTTPDate()
        #expect(date.text(of: Instant(unixSeconds: seconds + 1)) != text)
        #expect(date.text(of: Instant(unixSeconds: seconds)) == text)
    }
}
