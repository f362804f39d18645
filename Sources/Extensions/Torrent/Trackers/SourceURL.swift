import StarlingPrimitives

/// The URL of a mirror or a tracker: `http://`, `https://`, or `udp://` with a port.
package struct SourceURL: Hashable, Sendable {
    /// The limit on the mirrors of a torrent, and on its trackers.
    package static let maxCount: Int = 256
    private static let maxBytes: Int = 8192
    /// The announce must fit into a datagram.
    private static let maxUDPResourceBytes: Int = 1020

    let text: String
    /// A name, or an IP address without brackets.
    let host: String
    /// Nil for HTTP and HTTPS.
    let udpPort: UInt16?
    /// The path and the query.
    let resource: [UInt8]

    package init?(mirror text: String) {
        guard let url = Self(tracker: text), url.udpPort == nil else { return nil }
        self = url
    }

    package init?(tracker text: String) {
        guard text.utf8.count <= Self.maxBytes, !text.utf8.contains(0),
            let scheme = ["http://", "https://", "udp://"].first(where: text.lowercased().hasPrefix)
        else { return nil }
        let rest = text.dropFirst(scheme.count)
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        let address = authority.split(separator: "@").last ?? ""
        let name = address.first == "[" ? address.dropFirst().prefix { $0 != "]" } : address.prefix { $0 != ":" }
        let port = UInt16(address[name.endIndex...].drop { $0 == "]" }.dropFirst()) ?? 0
        self.text = text
        host = String(name)
        resource = Array(rest[authority.endIndex...].utf8)
        udpPort = scheme == "udp://" ? port : nil
        guard !host.isEmpty, udpPort == nil || port != 0 && resource.count <= Self.maxUDPResourceBytes else {
            return nil
        }
    }

    /// Nil if the host is a name.
    var address: IPAddress? { IPAddress(host) }
}
