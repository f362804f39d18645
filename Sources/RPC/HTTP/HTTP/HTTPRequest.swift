import Foundation
import NIOCore
package import NIOHTTP1
package import StarlingPrimitives
import StarlingRuntime

/// A request without its body.
package struct HTTPRequest: Sendable {
    package let method: HTTPMethod
    /// The path of the request target, without empty segments: `/health` for `//health/`.
    package let path: String
    /// The part of the target after the question mark.
    package let query: String
    /// The hosts that the request is addressed to. A valid request has exactly one (RFC 9112, section 3.2).
    package let hosts: [String]
    /// The address that identifies the client: its IPv4 address, or its IPv6 /64 prefix.
    package let client: IPAddress
    private let headers: HTTPHeaders

    /// Parses a request head.
    ///
    /// A target in absolute form overrides `Host`. For an HTTP/1.0 request without `Host`, the local address is the
    /// host.
    ///
    /// - Parameter local: the connection's local address. It is evaluated only if needed, because it costs a system
    ///   call.
    init(_ head: HTTPRequestHead, from client: IPAddress, to local: @autoclosure () -> SocketAddress?) {
        var target = Substring(head.uri)
        var hosts = head.headers["Host"]
        if head.uri.utf8.first != UInt8(ascii: "/"), let start = target.firstRange(of: "://")?.upperBound {
            let end = target[start...].firstIndex { "/?#".contains($0) } ?? target.endIndex
            if hosts.count <= 1 { hosts = [String(target[start..<end])] }
            target = target[end...]
        } else if hosts.isEmpty, head.version == .http1_0, let address = local(), let text = address.ipAddress {
            // A dual-stack socket reports an IPv4 address in its mapped form.
            if let ip = Endpoint(address)?.ip, ip.isV4 { hosts = ["\(ip)"] } else { hosts = ["[\(text)]"] }
        }
        (path, query) = head.uri == "/" ? ("/", "") : Self.split(target)
        method = head.method
        headers = head.headers
        self.hosts = hosts
        self.client = client
    }

    private static func split(_ target: Substring) -> (path: String, query: String) {
        let target: Substring = target.prefix { $0 != "#" }
        let end: String.Index = target.firstIndex(of: "?") ?? target.endIndex
        return ("/" + target[..<end].split(separator: "/").joined(separator: "/"), String(target[end...].dropFirst()))
    }

    /// The value of a header. The values of a repeated header are joined with commas (RFC 9110, section 5.3).
    package subscript(header: String) -> String? {
        let values = headers[header]
        return values.count < 2 ? values.first : values.joined(separator: ", ")
    }

    /// The parameters of the query, in their order.
    package var parameters: [(name: String, value: String)] {
        guard !query.isEmpty else { return [] }
        return query.split(separator: "&", omittingEmptySubsequences: false).map { parameter in
            let name = parameter.prefix { $0 != "=" }
            let value = String(parameter.dropFirst(name.count + 1))
            return (String(name), value.removingPercentEncoding ?? value)
        }
    }
}

extension HTTPRequest {
    /// Whether the content type is JSON or JSON-RPC.
    package var isJSON: Bool {
        let header: String? = self["Content-Type"]
        if header == "application/json" { return true }
        let type: String? = header?.split(separator: ";").first?.lowercased().filter { $0 != " " }
        return ["application/json", "application/json-rpc", "application/jsonrequest"].contains(type)
    }
}
