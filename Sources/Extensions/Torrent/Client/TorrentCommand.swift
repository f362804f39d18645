package import StarlingBencode
package import StarlingPrimitives

/// A request to a `TorrentClient`.
package enum TorrentCommand: Hashable, Sendable {
    /// Checks the files that exist, downloads the rest, and seeds until `remove`.
    ///
    /// For a torrent that was added before, it only adds the peers, and repeats the events `metadataReceived` and
    /// `completed` if they apply. If it selects further files, the torrent restarts with both selections.
    case add(TorrentRequest)
    /// Adds peer addresses. Unless the operator has configured them, new ones can replace them after a failed dial.
    case addPeers(Hash20, [Endpoint], areConfigured: Bool = false)
    /// Closes the torrent's connections, and keeps its files.
    case remove(Hash20)
    /// Removes all torrents before a shutdown. The response is `removedAll`.
    case removeAll
}

/// A torrent to download or seed, and its sources.
package struct TorrentRequest: Hashable, Sendable {
    package enum Mode: UInt8, Sendable {
        /// Writes nothing, and fails unless all pieces are there.
        case readOnly
        /// Fails rather than overwrite a file that differs from the torrent's.
        case download
        case overwrite
        /// Touches no file, and waits for `remove` after `metadataReceived`.
        case metadataOnly
    }

    package var infoHash: Hash20
    /// The bytes of the .torrent file; nil to download the metadata from peers. Its URLs are never contacted.
    package var metainfo: [UInt8]?
    /// Each file is at `directory/Metainfo.File.path`.
    package var directory: String
    /// Peers that are dialed again and again until the download is complete.
    package var peers: [Endpoint]
    /// The URLs of the HTTP mirrors (BEP 19) that the operator has allowed.
    package var mirrors: [String]
    /// The announce URLs of the trackers that the operator has allowed.
    package var trackers: [String]
    /// The patterns for `Metainfo.select`.
    package var selection: [String]
    package var mode: Mode

    package init(
        infoHash: Hash20, metainfo: [UInt8]? = nil, directory: String, peers: [Endpoint] = [], mirrors: [String] = [],
        trackers: [String] = [], selection: [String] = [], mode: Mode = .download
    ) {
        (self.infoHash, self.metainfo, self.directory) = (infoHash, metainfo, directory)
        (self.peers, self.mirrors, self.trackers) = (peers, mirrors, trackers)
        self.selection = selection
        self.mode = mode
    }
}
