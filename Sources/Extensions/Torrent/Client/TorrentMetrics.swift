import StarlingDevP2P

/// The counters of a `TorrentClient`.
struct TorrentMetrics: Sendable {
    var downloadedBytes: UInt64 = 0
    var uploadedBytes: UInt64 = 0
    var verifiedPieces: UInt64 = 0
    var corruptPieces: UInt64 = 0
    var bans: UInt64 = 0
    var timeouts: UInt64 = 0
    var failedFetches: UInt64 = 0

    var counters: [NamedMetric] {
        [
            .counter("torrent_downloaded_bytes_total", "Content received from peers and mirrors.", downloadedBytes),
            .counter("torrent_uploaded_bytes_total", "Content sent to peers.", uploadedBytes),
            .counter("torrent_verified_pieces_total", "Downloaded pieces that matched their hashes.", verifiedPieces),
            .counter(
                "torrent_corrupt_pieces_total", "Downloaded pieces that didn't match their hashes.", corruptPieces),
            .counter("torrent_bans_total", "Peers banned for corrupt data.", bans),
            .counter("torrent_request_timeouts_total", "Times that a peer's block requests timed out.", timeouts),
            .counter("torrent_failed_fetches_total", "Failed requests to mirrors and trackers.", failedFetches),
        ]
    }
}
