import DequeModule
import StarlingEthNode
import StarlingFiles
package import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingRLP
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import Synchronization

/// Samples of a node over the last hour, which the dashboard plots.
package final class NodeHistory: Sendable {
    struct Sample: Sendable {
        /// Unix time.
        var time: Instant
        var head: UInt64
        var isSyncing: Bool
        var peers: Int
        var pending: Int
        var queued: Int
        /// Transactions in new blocks since the first sample.
        var transactions: UInt64
        var traffic: Traffic
        /// Nil if the chain is in memory.
        var disk: DiskUsage?
    }

    private static let interval = Duration.seconds(10)
    private static let capacity = 360
    /// If a syncing node imports more blocks between two samples, they are old, and say nothing about throughput.
    private static let maxLag: UInt64 = 64
    /// The limits of one sample's reads. Beyond them, only the transactions of the newest blocks are counted.
    private static let maxCountedBlocks: Int = 16_384
    private static let maxCountedBytes: Int = 64 << 20

    private let samples = Mutex<Deque<Sample>>([])

    /// The newest samples; the newest is last.
    func newest(_ count: Int) -> [Sample] { samples.withLock { Array($0.suffix(count)) } }

    /// Takes a sample every ten seconds until the task is cancelled.
    package func record(_ context: RPCContext) async {
        while !Task.isCancelled {
            // A failed sample leaves a gap.
            if let sample = try? await sample(context) {
                samples.withLock { samples in
                    if samples.count >= Self.capacity { samples.removeFirst() }
                    samples.append(sample)
                }
            }
            try? await Task.sleep(for: Self.interval)
        }
    }

    private func sample(_ context: RPCContext) async throws(RPCError) -> Sample {
        let (node, chain) = try await context.snapshot()
        let (last, folder) = (newest(1).last, context.node.profile.databaseFolder)
        let (head, isSyncing) = (chain.status.head.number, chain.status.sync != nil)
        let isInSync =
            last.map { Self.staysInSync(from: ($0.isSyncing, $0.peers), to: (isSyncing, node.status.peerCount)) }
            ?? false
        let (transactions, disk) = try await context.read(.monitoring) { (chain) throws(RPCError) in
            (
                try Self.transactions(after: last?.head ?? head, upTo: head, isInSync: isInSync, chain),
                folder.flatMap { DiskUsage(folder: $0) }
            )
        }
        return Sample(
            time: context.now(), head: head, isSyncing: isSyncing, peers: node.status.peerCount,
            pending: chain.status.pendingCount,
            queued: chain.status.queuedCount, transactions: (last?.transactions ?? 0) + transactions,
            traffic: node.sockets.traffic, disk: disk)
    }

    /// Whether a node was in sync between two samples. One that has just found its first peer may have synced in between.
    static func staysInSync(from last: (isSyncing: Bool, peers: Int), to next: (isSyncing: Bool, peers: Int)) -> Bool {
        !last.isSyncing && !next.isSyncing && (last.peers > 0 || next.peers == 0)
    }

    /// Counts the transactions in the canonical blocks after `last`.
    ///
    /// - Parameter isInSync: whether the node was in sync between the two samples.
    static func transactions(
        after last: UInt64, upTo head: UInt64, isInSync: Bool, _ chain: ChainReader
    ) throws(RPCError) -> UInt64 {
        guard head > last, isInSync || head - last <= maxLag else { return 0 }
        var (count, bytes) = (0, 0)
        for number in (last + 1...head).reversed().prefix(maxCountedBlocks) where bytes < maxCountedBytes {
            let encoded: [UInt8] = try chain.load { () throws(StorageError) in
                guard let hash = try chain.store.canonicalHash(number) else { return [] }
                return try chain.store.encodedBody(hash) ?? []
            }
            bytes += encoded.count
            // Decoding would hash each transaction.
            var body: RLPReader = RLPReader(encoded)
            guard var parts = try? body.readList() else { continue }
            count += (try? parts.readList().countItems()) ?? 0
        }
        return UInt64(count)
    }
}

extension RPCContext {
    package var history: NodeHistory { shared.object { NodeHistory() } }
}
