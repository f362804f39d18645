/// The progress of a torrent.
public struct TorrentStatus: Hashable, Sendable {
    /// The stages of a torrent, in order.
    public enum Phase: Hashable, Sendable {
        /// The metadata of a magnet link is being downloaded.
        case metadata
        /// Existing files are being hashed.
        case checking
        case downloading
        case seeding
    }

    /// The current stage.
    public internal(set) var phase: Phase = .metadata
    /// The bytes on disk that match their hashes.
    public internal(set) var verifiedBytes: UInt64 = 0
    /// The bytes of unfinished pieces, which can't be verified yet.
    package internal(set) var partialBytes: UInt64 = 0
    /// The size of the content, or of the pieces that cover the selected files; 0 until the metadata is known.
    public internal(set) var totalBytes: UInt64 = 0
    /// The content bytes received from peers and mirrors since the torrent was added, including duplicates.
    public internal(set) var downloadedBytes: UInt64 = 0
    /// The content bytes sent since the torrent was added.
    public internal(set) var uploadedBytes: UInt64 = 0
    /// The download rate of the last few seconds, in bytes per second.
    public internal(set) var downloadRate: Int = 0
    /// The upload rate of the last few seconds, in bytes per second.
    public internal(set) var uploadRate: Int = 0
    /// The number of connected peers.
    public internal(set) var peerCount: Int = 0
    /// The reasons why a download has stalled, such as "no peer has pieces 3-5, 9"; empty while it makes progress.
    public internal(set) var stallReasons: [String] = []
}
