import StarlingDevP2P
import StarlingEthNode
import StarlingFiles
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSync

// Metrics of blocks, of the process and of the disk.
extension NodeMetrics {
    func addChain(_ text: inout ExpositionText) {
        let activity = chain.activity
        text.add(
            .counter, "starling_blocks_imported_total", "Blocks imported, including side branches.",
            [.init(activity.importedBlocks)])
        text.add(
            .counter, "starling_blocks_out_of_turn_total",
            "Imported blocks that were sealed out of turn (Clique); each is a missed slot.",
            [.init(activity.outOfTurnBlocks)])
        text.add(
            .counter, "starling_reorganisations_total", "Chain reorganizations.",
            [.init(activity.reorganisations)])
        text.add(
            .counter, "starling_reorganised_blocks_total",
            "Blocks removed from the canonical chain by reorganizations.",
            [.init(activity.undoneBlocks)])
        text.add(
            .gauge, "starling_reorganisation_depth_max_blocks", "Depth of the deepest reorganization, in blocks.",
            [.init(activity.deepestReorganisation)])
        addPhases(&text)
        addDownloads(&text)
        text.add(
            .gauge, "starling_unknown_fork_activation",
            "Activation time or block of a fork that other nodes announce but this node's configuration lacks; 0 if none.",
            [.init(chain.unknownFork?.activation ?? 0)])
        text.add(
            histograms: "starling_block_delay_seconds",
            "Time from the timestamp of a gossiped block to the end of its import.",
            [([], activity.delaySinceTimestamp)])
        text.add(
            histograms: "starling_block_import_seconds",
            "Time from the first announcement or receipt of a gossiped block to the end of its import.",
            [([], activity.delaySinceHeard)])
    }

    func addTransactions(_ text: inout ExpositionText) {
        let activity: TransactionActivity = chain.transactions
        text.add(
            .gauge, "starling_pool_parked_transactions", "Local transactions that wait outside the pool.",
            [.init(activity.parkedCount)])
        text.add(
            .gauge, "starling_pool_deferred_transactions",
            "Remote transactions that will be fetched again when the pool has capacity.",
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
            "Transactions rebroadcast because blocks left them out.", [.init(activity.rebroadcastCount)])
    }

    private func addPhases(_ text: inout ExpositionText) {
        func add(_ name: String, _ help: String, _ value: (SyncPhase) -> Double?) {
            let samples = chain.phases.compactMap { phase in
                value(phase).map { MetricFamily.Sample($0, [("phase", phase.kind.rawValue)]) }
            }
            text.add(.gauge, "starling_sync_\(name)", help, samples)
        }
        add("done_blocks", "Blocks completed by this sync stage.") { Double($0.done) }
        add("total_blocks", "Blocks that this sync stage must process.") { Double($0.total) }
        add("blocks_per_second", "Rate of this sync stage over the last minute.") { $0.rate }
        add("left_seconds", "Estimated time remaining for this sync stage; absent while unknown.") {
            $0.remaining?.inSeconds
        }
    }

    /// Only peers that were asked in the last seconds have samples.
    private func addDownloads(_ text: inout ExpositionText) {
        let downloads = node.peers.flatMap { status in
            (chain.peers[status.peer.connection]?.downloads ?? []).map { download in
                (download, [("peer", String(status.peer.id.hex.prefix(8))), ("kind", download.kind)])
            }
        }
        text.add(
            .gauge, "starling_sync_peer_pending_requests", "Download requests that a peer has yet to answer.",
            downloads.map { .init($0.pendingCount, $1) })
        text.add(
            .gauge, "starling_sync_peer_bytes_per_second", "Rate of a peer's valid responses.",
            downloads.map { .init($0.bytesPerSecond, $1) })
        text.add(
            .gauge, "starling_sync_peer_paused", "1 while a peer isn't asked for a kind of data, with the reason.",
            downloads.compactMap { download, labels in
                download.pause.map { .init(1, labels + [("reason", $0)]) }
            })
    }

    /// Adds the database metrics, and the process metrics under the names that Prometheus' client libraries use.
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
                .gauge, "process_start_time_seconds", "Start time of the process, in seconds since the Unix epoch.",
                [.init(seconds)])
        }
        if let count = process.threads { text.add(.gauge, "process_threads", "Threads.", [.init(count)]) }
        if let disk {
            text.add(
                .counter, "starling_database_read_failures_total", "Reads of the database that have failed.",
                [.init(profile.database?.readFailures?.count ?? 0)])
            text.add(
                .counter, "starling_database_write_stall_seconds_total",
                "Time that writes have waited for the database's flushes and compactions.",
                [.init((profile.database?.stalledTime ?? .zero) / .seconds(1))])
            text.add(.gauge, "starling_database_size_bytes", "Size of the database on disk.", [.init(disk.bytes)])
            text.add(
                .gauge, "starling_database_free_bytes", "Free space on the file system of the database.",
                [.init(disk.freeBytes)])
        }
    }
}
