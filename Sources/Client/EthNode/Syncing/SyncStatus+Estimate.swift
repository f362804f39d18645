import StarlingSansIO
import StarlingStorage
import StarlingSync

extension SyncStatus {
    /// The sync progress to show to the operator; nil if nothing indicates that the chain is behind.
    ///
    /// It has no effect on the node: a peer's unverified claim must not stop a validator from producing blocks.
    func estimatedProgress(_ downloads: Downloads, head: ChainHead, _ node: ChainContext) -> DownloadProgress? {
        if let progress { return progress }
        if downloads.unknownBlock(now: node.now) != nil || isBehind {
            let latest = node.members.compactMap { downloads.blocks.head(of: $0)?.number }.max() ?? 0
            return DownloadProgress(current: head.number, target: max(head.number + 1, latest))
        }
        guard let progress = downloads.blocks.claimedProgress else { return nil }
        // With a block period, the head's age bounds the number of missing blocks. Ignore a claim of over twice as
        // many.
        let missing = progress.target - progress.current
        let age = node.unixTime.unixSeconds - min(head.timestamp, node.unixTime.unixSeconds)
        let (least, overflow) = (node.configuration.period(after: head) ?? 0).multipliedReportingOverflow(
            by: missing / 2)
        return overflow || age < least ? nil : progress
    }
}
