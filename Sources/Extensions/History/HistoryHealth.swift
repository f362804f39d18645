package import StarlingDevP2P
import Synchronization

/// The condition of a published history, as one node sees it.
package final class HistoryHealth: Sendable {
    struct State {
        /// Nil until the node has a manifest.
        var layout: HistoryManifest.Layout?
        var missingFiles: Int = 0
        /// The shard indices that this node has for every file.
        var completeShards: [Int] = []
        var redundancy: Redundancy?
    }

    let state: Mutex<State> = Mutex(State())

    package init() {}

    package var namedMetrics: [NamedMetric] {
        let current = state.withLock { $0 }
        guard let redundancy = current.redundancy else { return [] }
        return [
            .gauge("history_holders", "Holders that have a shard of every file.", Double(redundancy.holders)),
            .gauge(
                "history_spare_holders", "Holders that the history can lose; -1 if the holders can't restore it.",
                Double(redundancy.spareHolders)),
            .gauge(
                "history_missing_files", "Listed files of which this node lacks its copy or its shards.",
                Double(current.missingFiles)),
        ]
    }

    func update(layout: HistoryManifest.Layout, missingFiles: Int, completeShards: [Int]) {
        state.withLock {
            $0.layout = layout
            $0.missingFiles = missingFiles
            $0.completeShards = completeShards
        }
    }
}
