import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// Runs the steps of `ChainIndexer` as jobs, one at a time, and reports the progress of a large backlog.
struct BackgroundIndexing: Sendable {
    /// The number of new blocks that triggers indexing. Until then, log searches use their bloom filters, unless those
    /// are saturated.
    private static let interval: UInt64 = 32
    /// The number of set bits at which a 2,048-bit bloom filter is saturated: it then matches 1 in 64 values by chance.
    private static let saturatedBits: Int = 512
    private static let minReportedBlocks: Int = 1_024
    private static let reportInterval: Duration = .seconds(8)

    private(set) var isRunning: Bool = false
    private(set) var isDue: Bool = false
    /// The head's number when the last step began.
    private var height: UInt64 = 0
    /// When the next progress report is due; nil unless a backlog has been reported.
    private var nextReport: Instant?

    /// Decides whether indexing is due. Call it at startup and after each change of the chain.
    ///
    /// - Parameter affectsOldBlocks: whether blocks below the previous head were replaced, executed or backfilled.
    mutating func chainChanged(head: ChainHead, affectsOldBlocks: Bool) {
        guard !isDue, max(head.number, height) >= Self.interval else { return }
        let bits = head.header.logsBloom.withUnsafeBytes { bytes in bytes.reduce(0) { $0 + $1.nonzeroBitCount } }
        isDue =
            affectsOldBlocks || head.number / Self.interval != height / Self.interval
            || head.number != height && bits >= Self.saturatedBits
    }

    /// Starts a step if one is due.
    mutating func resume(_ node: inout ChainContext) {
        guard isDue, !isRunning else { return }
        isDue = false
        isRunning = true
        height = node.head.number
        let indexer = ChainIndexer(node.store)
        node.run("index logs and state history", isBackground: true) {
            .indexed(Result { () throws(StorageError) in try indexer.step() })
        }
    }

    mutating func stepCompleted(_ result: Result<IndexProgress, StorageError>, _ node: inout ChainContext) {
        isRunning = false
        switch result {
        case .success(let progress):
            isDue = isDue || !progress.isIdle
            report(progress, &node)
        case .failure(let error):
            node.emit(.failed("logs and state history can't be indexed, retrying after the next blocks: \(error)"))
        }
    }

    private mutating func report(_ progress: IndexProgress, _ node: inout ChainContext) {
        if progress.isIdle {
            guard nextReport != nil, progress.missingBlocks < Self.minReportedBlocks else { return }
            nextReport = nil
        } else {
            guard progress.missingBlocks >= Self.minReportedBlocks, nextReport ?? node.now <= node.now else { return }
            nextReport = node.now + Self.reportInterval
        }
        node.emit(.indexing(blocksLeft: progress.isIdle ? 0 : progress.missingBlocks))
    }
}
