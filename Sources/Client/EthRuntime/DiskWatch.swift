import StarlingEthNode
import StarlingFiles
package import StarlingRuntime
import Synchronization

/// Tells a node when its disk has only the space left that following the head needs, so that backfill pauses.
package final class DiskWatch: Sendable {
    /// More than any backfill writes per second. It sets how soon the disk is measured again.
    private static let maxRate: Double = 200e6
    private static let intervals: ClosedRange<Double> = 0.05...5
    private static let warning: String =
        "the disk is nearly full, so no older blocks or access lists are downloaded; free some space"

    private let directory: String
    private let state: Atomic<Bool> = .init(false)

    /// - Parameter directory: where the database is.
    package init(directory: String) { self.directory = directory }

    package var isLow: Bool { state.load(ordering: .relaxed) }

    /// Runs until the task is cancelled. It blocks its thread while it measures the disk.
    ///
    /// - Parameter warn: called each time that the disk becomes low.
    package func run(beside service: NodeService, warn: @Sendable (String) -> Void) async {
        while !Task.isCancelled {
            var interval = Self.intervals.upperBound
            if let usage = DiskUsage(folder: directory) {
                let spare = Self.spareBytes(used: usage.bytes, free: usage.freeBytes, isPaused: isLow)
                if state.exchange(spare == 0, ordering: .relaxed) != isLow {
                    if isLow { warn(Self.warning) }
                    try? await service.send(ChainCommand.diskLow(isLow), to: EthNode.name)
                }
                if !isLow { interval = min(interval, max(Self.intervals.lowerBound, Double(spare) / Self.maxRate)) }
            }
            try? await Task.sleep(for: .seconds(interval))
        }
    }

    /// Returns the space that backfill may take. The reserve is a tenth of the database for the growth of the state and
    /// for compactions, and 1 GiB for the write-ahead log and flushes; on a small disk, half of the space instead of 1 GiB.
    ///
    /// - Parameter isPaused: adds a quarter to the reserve, so that a compaction's ups and downs don't end the pause.
    private static func spareBytes(used: UInt64, free: UInt64, isPaused: Bool) -> UInt64 {
        let reserve = used / 10 + min(1 << 30, used / 2 + free / 2)
        return free - min(free, reserve + (isPaused ? reserve / 4 : 0))
    }
}
