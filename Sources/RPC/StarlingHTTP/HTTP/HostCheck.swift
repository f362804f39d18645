import NIOHTTP1
import Primitives

/// Refuses requests whose `Host` is neither an address nor an allowed name, as go-ethereum's `--http.vhosts`.
///
/// A web page can make its own host name resolve to 127.0.0.1 (DNS rebinding). Its requests carry that name in `Host`.
/// So each request must have exactly one (RFC 9112, section 3.2).
package struct HostCheck: Sendable {
    package let allowedHosts: Set<String>

    package init(_ hosts: [String]) { allowedHosts = Set(hosts.map { $0.lowercased() }) }

    /// The response to a request that isn't served; nil if it is.
    package func refusal(of request: HTTPRequest) -> HTTPResponse? {
        guard let host = request.hosts.first else { return HTTPResponse(.badRequest, text: "no host specified\n") }
        guard request.hosts.count == 1 else {
            return HTTPResponse(.badRequest, text: "more than one host specified\n")
        }
        return allows(host) ? nil : HTTPResponse(.forbidden, text: "invalid host specified\n")
    }

    /// Whether the value of `Host` is an address or an allowed name, with or without a port.
    func allows(_ host: String) -> Bool {
        if allowedHosts.contains("*") { return true }
        // An address isn't resolved, so no page can point it here.
        if host.hasPrefix("[") {
            guard let end = host.lastIndex(of: "]"), Self.isPort(host[host.index(after: end)...]) else { return false }
            return IPAddress(String(host[host.index(after: host.startIndex)..<end]))?.isV4 == false
        }
        let colon = host.firstIndex(of: ":") ?? host.endIndex
        guard Self.isPort(host[colon...]) else { return false }
        let name = host[..<colon]
        return allowedHosts.contains(name.lowercased()) || IPAddress(String(name)) != nil
    }

    /// Whether the text is empty, or a colon and a port.
    private static func isPort(_ text: Substring) -> Bool {
        guard let first = text.first else { return true }
        let digits = text.dropFirst()
        return first == ":" && digits.utf8.allSatisfy { (0x30...0x39).contains($0) } && UInt16(digits) != nil
    }
}
