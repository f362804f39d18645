import Foundation
import Primitives
import StarlingBencode
import Synchronization

/// Counts the running holders of a name from their heartbeats in the DHT, and sends this node's own.
///
/// A torrent's provider records outlive a holder by 46 minutes, and include its downloaders. A heartbeat is a provider record
/// whose key changes with time, and whose port identifies the holder. It is unverified, so no deletion depends on it.
struct HolderCensus: Sendable {
    /// A quarter of the DHT's concurrent lookups, so that downloads don't wait.
    private static let maxLookups: Int = 8
    /// DHT nodes may ignore records with a privileged port.
    private static let identifiers: Range<UInt64> = 2_048..<65_536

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

    func announce(_ indices: [Int], period: Int) async {
        guard let identifier else { return }
        await withDiscardingTaskGroup { group in
            for index in indices {
                group.addTask { await context.network.announce(key(index, period), port: identifier) }
            }
        }
    }

    func count(_ layout: HistoryManifest.Layout, period: Int) async -> Redundancy {
        var shares: [UInt16: Set<Int>] = [:]
        for first in stride(from: 0, to: layout.totalShards, by: Self.maxLookups) {
            await withTaskGroup(of: (Int, [Endpoint]).self) { group in
                for index in first..<min(layout.totalShards, first + Self.maxLookups) {
                    group.addTask { (index, await context.network.providers(of: key(index, period))) }
                }
                for await (index, holders) in group {
                    for holder in holders { shares[holder.port, default: []].insert(index) }
                }
            }
        }
        if let identifier { shares[identifier] = Set(context.health.state.withLock { $0.completeShards }) }
        return Redundancy(shares.values.filter { !$0.isEmpty }, requiredShards: layout.dataShards)
    }

    private var identifier: UInt16? {
        node.map { node in
            let number = node.bytes.prefix(4).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
            return UInt16(Self.identifiers.lowerBound + number % UInt64(Self.identifiers.count))
        }
    }

    private var currentPeriod: Int { Int(Duration.seconds(Date().timeIntervalSince1970) / context.timing.heartbeat) }

    private func key(_ index: Int, _ period: Int) -> Hash20 {
        Hash20(sha1Of: Array("starling-holder \(name) \(index) \(period)".utf8)[...])
    }

    private func sendHeartbeats() async {
        var sent: (indices: [Int], period: Int) = ([], 0)
        repeat {
            let due = (indices: context.health.state.withLock { $0.completeShards }, period: currentPeriod)
            guard due != sent else { continue }
            // The next period's record is in place before anyone looks for it.
            for period in due.period...due.period + 1 { await announce(due.indices, period: period) }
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
