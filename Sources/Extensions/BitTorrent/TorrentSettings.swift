import StarlingDHT
public import StarlingNodeCore
public import StarlingPrimitives
import StarlingTorrent

/// The settings of a `TorrentNode`. With the defaults, it contacts no other host.
public struct TorrentSettings: Sendable {
    /// How a node takes part in a DHT.
    public enum DHTMode: Sendable {
        /// It opens a UDP port only for UDP trackers.
        case off
        /// It sends queries, but stores nothing for others (BEP 43). Use this for short-lived programs.
        case client
        /// It also responds to queries and stores values. Without bootstrap nodes, it starts a new network.
        case server
    }

    /// The TCP port of BitTorrent and the UDP port of the DHT; 0 for any free ones.
    public var port: UInt16
    /// The address to listen on. `::` listens on IPv4 and IPv6.
    public var bindHost: String = "::"
    /// The node's role in the DHT.
    public var dht: DHTMode = .server
    /// The IPv4 DHT nodes through which to join a network.
    public var bootstrap: [Endpoint]
    /// Further bootstrap nodes.
    package var namedBootstrap: [NamedEndpoint] = []
    /// Whether peers, DHT nodes and UDP trackers may have this address, inbound and outbound. It must not block.
    public var allowsAddress: @Sendable (IPAddress) -> Bool = { _ in true }
    /// The limits on the node's upload; none by default.
    public var uploadLimits: [UploadLimit] = []
    /// Receives notices of banned peers, failed seeds, repaired files and an unreachable DHT. It must not block.
    public var onWarning: @Sendable (String) -> Void = { _ in }

    /// Creates the settings of a node that serves the DHT.
    public init(port: UInt16 = 0, bootstrap: [Endpoint] = []) { (self.port, self.bootstrap) = (port, bootstrap) }

    var contentProtocol: ContentProtocol {
        let options: DHTOptions = DHTOptions(port: port, bootstrap: bootstrap, isReadOnly: dht == .client)
        return ContentProtocol(torrents: TorrentOptions(port: port), dht: dht == .off ? nil : options)
    }
}

/// Where a torrent's data may come from, besides the DHT and peer exchange.
///
/// A node contacts only the mirrors and trackers listed here, never those that a torrent file or magnet link names.
public struct TorrentSources: Sendable {
    /// The peers to dial.
    public var peers: [Endpoint]
    package var namedPeers: [NamedEndpoint] = []
    /// The URLs of HTTP mirrors (BEP 19).
    public var mirrors: [String]
    /// The announce URLs of HTTP and UDP trackers.
    public var trackers: [String]

    /// Creates a list of sources.
    public init(peers: [Endpoint] = [], mirrors: [String] = [], trackers: [String] = []) {
        (self.peers, self.mirrors, self.trackers) = (peers, mirrors, trackers)
    }

    func adding(_ peers: [Endpoint]) -> TorrentSources {
        var sources = self
        sources.peers += peers
        return sources
    }
}

/// The reason why a `TorrentNode` can't start, or a download or seed has failed.
public struct TorrentError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The cause and the remedy.
    public let description: String

    init(_ description: String) { self.description = description }

    /// The calling task was cancelled, the torrent was removed, or the node has stopped.
    public static let cancelled: TorrentError = TorrentError("the transfer was cancelled")
}
