package import StarlingBencode
package import StarlingPrimitives

/// A notification from a `TorrentClient`. Untrusted text in it is already escaped.
package enum TorrentEvent: Hashable, Sendable {
    case listening(port: UInt16)
    /// The TCP port couldn't be opened. The client still dials.
    case bindFailed(String)
    /// The verified metadata of a torrent that was added without it.
    case metadataReceived(Metainfo)
    /// At most once a second while the status changes, and directly before `completed`.
    case status(Hash20, TorrentStatus)
    /// All selected files are verified and written. The torrent is seeded from now on.
    case completed(Hash20)
    /// The torrent was refused or can't continue, and is removed.
    case failed(Hash20, reason: String)
    case peerBanned(Hash20, Endpoint, reason: String)
    /// A download that isn't private has too few useful peers. The intervals grow from five seconds to five minutes, and
    /// all torrents together emit at most ten a second. A download without addresses also emits one when it starts.
    case needsPeers(Hash20)
    /// The trackers were notified after `removeAll`, or haven't responded in time.
    case removedAll
}
