import NIOHTTP1
import StarlingPrimitives

/// Rejects requests whose `Host` is neither an IP address nor an allowed name, like go-ethereum's `--http.vhosts`.
///
/// A web page can make its own host name resolve to 127.0.0.1 (DNS rebinding). Its requests carry that name in `Host`.
/// So each request must have exactly one `Host` (RFC 9112, section 3.2).
package struct HostCheck: Sendable {
    package let allowedHosts: Set<String>

    package init(_ hosts: [String]) { allowedHosts = Set(hosts.map { $0.lowercased() }) }

    /// Returns the response that rejects a request; nil if its host is allowed.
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
        // An IP address involves no DNS lookup, so it is safe from rebinding.
        let bytes: Substring.UTF8View = host[...].utf8
        if bytes.first == UInt8(ascii: "[") {
            guard let end = bytes.lastIndex(of: UInt8(ascii: "]")), Self.isPort(bytes[end...].dropFirst()) else {
                return false
            }
            return IPAddress(String(Substring(bytes[..<end].dropFirst())))?.isV4 == false
        }
        let colon: String.Index = bytes.firstIndex(of: UInt8(ascii: ":")) ?? bytes.endIndex
        guard Self.isPort(bytes[colon...]) else { return false }
        let name: String = String(Substring(bytes[..<colon]))
        return allowedHosts.contains(name) || IPAddress(name) != nil || allowedHosts.contains(name.lowercased())
    }

    /// Whether the text is empty, or a colon and a port.
    private static func isPort(_ text: Substring.UTF8View) -> Bool {
        guard let first = text.first else { return true }
        let digits: Substring.UTF8View = text.dropFirst()
        return first == UInt8(ascii: ":") && digits.allSatisfy { (0x30...0x39).contains($0) }
            && UInt16(Substring(digits)) != nil
    }
}
