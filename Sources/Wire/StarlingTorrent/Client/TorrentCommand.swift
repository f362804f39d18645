package import Primitives
package import StarlingBencode

/// A request to a `TorrentClient`.
package enum TorrentCommand: Hashable, Sendable {
    /// Checks the files that exist, downloads the rest, and seeds until `remove`.
    ///
    /// For a torrent that was added before, it only adds the peers, and repeats the events `metadataReceived` and
    /// `completed` if they apply.
    case add(TorrentRequest)
    /// Adds unverified peer addresses, such as those from the DHT. They are forgotten after a few failed dials.
    case addPeers(Hash20, [Endpoint])
    /// Closes the torrent's connections, and keeps its files.
    case remove(Hash20)
}

/// A torrent to download or seed, and its sources.
package struct TorrentRequest: Hashable, Sendable {
    package var infoHash: Hash20
    /// The bytes of the .torrent file; nil to download the metadata from peers. Its URLs are never contacted.
    package var metainfo: [UInt8]?
    /// Each file is at `directory/Metainfo.File.path`.
    package var directory: String
    /// Peers that are dialed again and again until the download is complete.
    package var peers: [Endpoint]
    /// The URLs of the HTTP mirrors (BEP 19) that the operator has allowed.
    package var mirrors: [String]
    /// The announce URLs of the HTTP trackers that the operator has allowed.
    package var trackers: [String]

    package init(
        infoHash: Hash20, metainfo: [UInt8]? = nil, directory: String, peers: [Endpoint] = [], mirrors: [String] = [],
        trackers: [String] = []
    ) {
        (self.infoHash, self.metainfo, self.directory) = (infoHash, metainfo, directory)
        (self.peers, self.mirrors, self.trackers) = (peers, mirrors, trackers)
    }
}
