import Foundation
import StarlingBencode
import StarlingPrimitives
import Synchronization

/// Counts the running holders of a name from their heartbeats in the DHT, and sends this node's own.
///
/// A torrent's provider records outlive a holder by 46 minutes, and include its downloaders. A heartbeat is a provider record
/// whose key changes with time, and whose port encodes the holder and a shard index. All holders' first shards share one key,
/// their second shards the next, so a count usually takes two lookups. Heartbeats are unverified, so no deletion depends on them.
struct HolderCensus: Sendable {
    /// DHT nodes may ignore records with a privileged port.
    private static let ports: Range<Int> = 2_048..<65_536

    let name: HistoryName
    /// Nil for a publisher.
    let node: NodeID?
    let context: HistoryContext

    /// Runs on the shared thread pool, so that a long import doesn't delay a heartbeat.
    func start() -> Task<Void, Never> {
        Task.detached {
            async let heartbeats: Void = sendHeartbeats()
            await watch()
            await heartbeats
        }
    }

    func announce(_ indices: [Int], _ layout: HistoryManifest.Layout, period: Int) async {
        await withDiscardingTaskGroup { group in
            for (slot, code) in codes(indices, layout).enumerated() {
                let port = UInt16(Self.ports.lowerBound + code)
                group.addTask { await context.network.announce(key(slot, period), port: port) }
            }
        }
    }

    func count(_ layout: HistoryManifest.Layout, period: Int) async -> Redundancy {
        let own = codes(context.health.state.withLock { $0.completeShards }, layout)
        var indices: [Int: Set<Int>] = [:]
        var withSeveralShards: Set<Int> = []
        for slot in 0..<layout.dataShards {
            let ports = await context.network.providers(of: key(slot, period)).map { Int($0.port) }
            var found = ports.filter { Self.ports.contains($0) }.map { $0 - Self.ports.lowerBound }
            if slot < own.count { found.append(own[slot]) }
            guard !found.isEmpty else { break }
            for code in found {
                let (holder, index) = code.quotientAndRemainder(dividingBy: layout.totalShards)
                indices[holder, default: []].insert(index)
                if slot > 0 { withSeveralShards.insert(holder) }
            }
        }
        // Holders with the same number count as one, unless each has a single, different shard.
        let shares = indices.flatMap { holder, share -> [Set<Int>] in
            withSeveralShards.contains(holder) ? [share] : share.map { [$0] }
        }
        return Redundancy(shares, requiredShards: layout.dataShards)
    }

    /// Returns the port offset that announces each shard index, combined with a holder number from the node ID.
    private func codes(_ indices: [Int], _ layout: HistoryManifest.Layout) -> [Int] {
        guard let node else { return [] }
        let prefix = Int(bigEndianBytes: node.bytes.prefix(3))
        let holder = prefix % (Self.ports.count / layout.totalShards)
        return indices.map { holder * layout.totalShards + $0 }
    }

    private var currentPeriod: Int { Int(Duration.seconds(Date().timeIntervalSince1970) / context.timing.heartbeat) }

    /// The DHT key under which each holder announces its shard number `slot`, counted from 0, in one period.
    private func key(_ slot: Int, _ period: Int) -> Hash20 {
        Hash20(sha1Of: Array("starling-holder \(name) \(slot) \(period)".utf8)[...])
    }

    private func sendHeartbeats() async {
        var sent: (indices: [Int], period: Int) = ([], 0)
        repeat {
            let state = context.health.state.withLock { $0 }
            let due = (indices: state.completeShards, period: currentPeriod)
            guard due != sent, let layout = state.layout else { continue }
            // The next period's record is in place before anyone looks for it.
            for period in due.period...due.period + 1 { await announce(due.indices, layout, period: period) }
            sent = due
        } while (try? await Task.sleep(for: context.timing.poll)) != nil
    }

    private func watch() async {
        var interval = context.timing.stall
        var last: Redundancy?
        while (try? await Task.sleep(for: interval)) != nil {
            guard let layout = context.health.state.withLock({ $0.layout }) else { continue }
            let redundancy = await count(layout, period: currentPeriod)
            interval = min(interval * 2, context.timing.heartbeat)
            guard !Task.isCancelled, redundancy != last else { continue }
            context.health.state.withLock { $0.redundancy = redundancy }
            let isEndangered = redundancy.spareHolders < min(1, last?.spareHolders ?? -1)
            context.report(isEndangered ? .warning("\(redundancy)") : .info("\(redundancy)"))
            last = redundancy
        }
    }
}
