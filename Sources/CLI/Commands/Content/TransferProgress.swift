import Files
import Foundation
import StarlingBitTorrent

/// Shows a torrent's status as a progress bar on a terminal, and otherwise as a line every ten seconds.
final class TransferProgress {
    private let bar: ProgressBar = ProgressBar(isShown: true)
    private var line: ProgressLine = ProgressLine()
    private var stallReasons: [String] = []

    func show(_ status: TorrentStatus) {
        guard status.phase != .seeding || status.uploadedBytes > 0 else { return }
        // A stalled status doesn't change again, so it must not fall into the pause between two lines.
        if status.stallReasons != stallReasons { (line, stallReasons) = (ProgressLine(), status.stallReasons) }
        let peers: String = status.peerCount == 1 ? "1 peer" : "\(status.peerCount) peers"
        let received = min(status.totalBytes, status.verifiedBytes + status.partialBytes)
        let done: String = "\(Self.size(received)) of \(Self.size(status.totalBytes))"
        let activity: String =
            switch status.phase {
            case .metadata: "fetching the metadata, \(peers)"
            case .checking: "checking existing files, \(done)"
            case .downloading: "\(done), \(Self.size(status.downloadRate))/s, \(peers)"
            case .seeding:
                "seeding, \(Self.size(status.uploadedBytes)) sent, \(Self.size(status.uploadRate))/s, \(peers)"
            }
        let text: String = ([activity] + status.stallReasons).joined(separator: "; ")
        if OutputDescriptor.standardError.isScreen, status.phase != .seeding, status.stallReasons.isEmpty {
            bar.update(done: received, of: status.totalBytes, text)
        } else {
            line.show(text)
        }
    }

    func end() { bar.clear() }

    static func size(_ bytes: some BinaryInteger) -> String {
        let (unit, factor): (String, Double) =
            bytes < 1_000_000 ? ("kB", 1e3) : bytes < 1_000_000_000 ? ("MB", 1e6) : ("GB", 1e9)
        return String(format: "%.1f ", Double(bytes) / factor) + unit
    }
}
