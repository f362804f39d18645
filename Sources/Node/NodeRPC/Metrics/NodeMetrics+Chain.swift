import EthNode
import Files
import NodeCore
import SansIO
import Sync

// Metrics of blocks, of the process and of the disk.
extension NodeMetrics {
    func addChain(_ text: inout ExpositionText) {
        let activity = chain.activity
        text.add(
            .counter, "starling_blocks_imported_total", "New blocks in the store, of all branches.",
            [.init(activity.importedBlocks)])
        text.add(
            .counter, "starling_blocks_out_of_turn_total",
            "Imported blocks that were sealed out of turn (Clique); each is a missed slot.",
            [.init(activity.outOfTurnBlocks)])
        text.add(
            .counter, "starling_reorganisations_total", "How often the head has moved to another branch.",
            [.init(activity.reorganisations)])
        text.add(
            .counter, "starling_reorganised_blocks_total", "Blocks that left the canonical chain by reorganisations.",
            [.init(activity.undoneBlocks)])
        text.add(
            .gauge, "starling_reorganisation_depth_max_blocks", "The most blocks that one reorganisation has undone.",
            [.init(activity.deepestReorganisation)])
        addPhases(&text)
        text.add(
            .gauge, "starling_unknown_fork_activation",
            "Time or block of a fork that other nodes know and this node's configuration doesn't; 0 if there is none.",
            [.init(chain.unknownFork?.activation ?? 0)])
        text.add(
            histograms: "starling_block_delay_seconds",
            "Time from the timestamp of a pushed block to the end of its import.", [([], activity.delaySinceTimestamp)])
        text.add(
            histograms: "starling_block_import_seconds",
            "Time from the first announcement or copy of a pushed block to the end of its import.",
            [([], activity.delaySinceHeard)])
    }

    func addTransactions(_ text: inout ExpositionText) {
        let activity: TransactionActivity = chain.transactions
        text.add(
            .gauge, "starling_pool_parked_transactions", "Local transactions that wait outside the pool.",
            [.init(activity.parkedCount)])
        text.add(
            .gauge, "starling_pool_deferred_transactions",
            "Transactions of peers that will be fetched again when the pool can take them.",
            [.init(activity.deferredCount)])
        text.add(
            .gauge, "starling_pool_stalled_transactions",
            "Executable transactions that blocks with spare capacity keep leaving out; the first of each sender.",
            [
                .init(activity.stalledLocals.count, [("origin", "local")]),
                .init(activity.stalledCount - activity.stalledLocals.count, [("origin", "peer")]),
            ])
        text.add(
            .counter, "starling_pool_dropped_local_transactions_total", "Local transactions that the node has dropped.",
            [.init(activity.droppedCount)])
        text.add(
            .counter, "starling_pool_rebroadcast_transactions_total",
            "Transactions that were sent again because blocks left them out.", [.init(activity.rebroadcastCount)])
    }

    private func addPhases(_ text: inout ExpositionText) {
        func add(_ name: String, _ help: String, _ value: (SyncPhase) -> Double?) {
            let samples = chain.phases.compactMap { phase in
                value(phase).map { MetricFamily.Sample($0, [("phase", phase.kind.rawValue)]) }
            }
            text.add(.gauge, "starling_sync_\(name)", help, samples)
        }
        add("done_blocks", "Blocks whose headers, bodies, receipts or access lists are here.") { Double($0.done) }
        add("total_blocks", "Blocks for which they are wanted.") { Double($0.total) }
        add("blocks_per_second", "Their rate over the last minute.") { $0.rate }
        add("left_seconds", "The time that the rest takes at this rate; absent while it can't be known.") {
            $0.remaining?.inSeconds
        }
    }

    /// Under the names that Prometheus' own client libraries use.
    func addProcess(_ text: inout ExpositionText) {
        if let seconds = process.processorSeconds {
            text.add(
                .counter, "process_cpu_seconds_total", "User and system processor time.", [.init(seconds)])
        }
        if let bytes = process.residentBytes {
            text.add(.gauge, "process_resident_memory_bytes", "Resident memory.", [.init(bytes)])
        }
        if let bytes = process.virtualBytes {
            text.add(.gauge, "process_virtual_memory_bytes", "Virtual memory.", [.init(bytes)])
        }
        if let count = process.openDescriptors {
            text.add(.gauge, "process_open_fds", "Open file descriptors.", [.init(count)])
        }
        if let count = process.maxDescriptors {
            text.add(.gauge, "process_max_fds", "Maximum number of open file descriptors.", [.init(count)])
        }
        if let seconds = process.startSeconds {
            text.add(
                .gauge, "process_start_time_seconds", "When the process started, since the Unix epoch.",
                [.init(seconds)])
        }
        if let count = process.threads { text.add(.gauge, "process_threads", "Threads.", [.init(count)]) }
        if let disk {
            text.add(.gauge, "starling_database_size_bytes", "Size of the database on disk.", [.init(disk.bytes)])
            text.add(
                .gauge, "starling_database_free_bytes", "Free space on the file system of the database.",
                [.init(disk.freeBytes)])
        }
    }
}
