public import StarlingBencode
import StarlingNodeRecord
public import StarlingPrimitives

/// A magnet link (BEP 9): the info hash of a torrent, and hints on where to find it.
public struct MagnetLink: Hashable, Sendable, CustomStringConvertible {
    private static let maxBytes: Int = 65_536

    /// The info hash (`xt`).
    public var infoHash: Hash20
    /// The display name (`dn`). It is unverified, and never used as a path.
    public var name: String?
    /// Peer addresses (`x.pe`). Those with a host name are ignored.
    public var peers: [Endpoint]
    /// The URLs of HTTP mirrors (`ws`).
    public var mirrors: [String]
    /// The announce URLs of trackers (`tr`).
    public var trackers: [String]

    /// Creates a link from its parts.
    public init(
        infoHash: Hash20, name: String? = nil, peers: [Endpoint] = [], mirrors: [String] = [], trackers: [String] = []
    ) {
        (self.infoHash, self.name, self.peers, self.mirrors, self.trackers) = (infoHash, name, peers, mirrors, trackers)
    }

    /// Parses a link of at most 64 KiB, whose info hash is in hexadecimal or base32. Unknown parameters are ignored.
    public init(_ text: String) throws(MetainfoError) {
        guard text.utf8.count <= Self.maxBytes else {
            throw MetainfoError("the magnet link has \(text.utf8.count) bytes; the limit is \(Self.maxBytes)")
        }
        guard text.prefix(8).lowercased() == "magnet:?" else {
            throw MetainfoError("a magnet link must begin with magnet:?")
        }
        var values: [String: [String]] = [:]
        for parameter in text.dropFirst(8).split(separator: "&") {
            let parts: [Substring] = parameter.split(separator: "=", maxSplits: 1)
            guard parts.count == 2 else { continue }
            let value: String = parts[0] == "dn" ? String(parts[1].map { $0 == "+" ? " " : $0 }) : String(parts[1])
            values[String(parts[0]), default: []].append(PercentEncoding.decode(value))
        }
        guard let topic = values["xt"]?.first(where: { $0.lowercased().hasPrefix("urn:btih:") })?.dropFirst(9) else {
            throw MetainfoError("the magnet link has no xt=urn:btih: parameter; only BitTorrent v1 is supported")
        }
        guard let hash = Hash20(hex: topic) ?? BitText.base32.decode(topic.utf8).flatMap({ Hash20($0) }) else {
            throw MetainfoError("info hash \(quoted(String(topic))) must have 40 hexadecimal or 32 base32 characters")
        }
        self.init(
            infoHash: hash, name: values["dn"]?.first, peers: values["x.pe", default: []].compactMap { Endpoint($0) },
            mirrors: values["ws"] ?? [], trackers: values["tr"] ?? [])
    }

    /// The link as text.
    public var description: String {
        func parameters(_ key: String, _ values: [String]) -> String {
            values.map { "&\(key)=\(PercentEncoding.encode($0.utf8, keeping: ":"))" }.joined()
        }
        return "magnet:?xt=urn:btih:\(infoHash)" + parameters("dn", name.map { [$0] } ?? [])
            + parameters("x.pe", peers.map(\.description)) + parameters("ws", mirrors) + parameters("tr", trackers)
    }
}
