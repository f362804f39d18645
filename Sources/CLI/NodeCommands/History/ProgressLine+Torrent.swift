package import StarlingBitTorrent
import StarlingCommandSupport
import StarlingPrimitives

extension ProgressLine {
    /// Shows a torrent's status as a progress bar on a terminal, and otherwise as a line every ten seconds.
    package func show(_ status: TorrentStatus) {
        guard status.phase != .seeding || status.uploadedBytes > 0 else { return }
        stallReasons = status.stallReasons
        let peers: String = counted(status.peerCount, "peer")
        let received = min(status.totalBytes, status.verifiedBytes + status.partialBytes)
        let done: String = "\(formatSize(received)) of \(formatSize(status.totalBytes))"
        let activity: String =
            switch status.phase {
            case .metadata: "fetching the metadata, \(peers)"
            case .checking: "checking existing files, \(done)"
            case .downloading: "\(done), \(formatSize(status.downloadRate))/s, \(peers)"
            case .seeding:
                "seeding, \(formatSize(status.uploadedBytes)) sent, \(formatSize(status.uploadRate))/s, \(peers)"
            }
        let text: String = ([activity] + status.stallReasons).joined(separator: "; ")
        if showsBar, status.phase != .seeding, status.stallReasons.isEmpty {
            update(done: received, of: status.totalBytes, text)
        } else {
            show(text)
        }
    }
}
