import Foundation
import StarlingJSONRPC
import StarlingLab
import StarlingPrimitives
import StarlingSansIO
import Synchronization

/// Connects a `Workload` to the JSON-RPC endpoints of a cluster. Each node has a task of its own, so that a silent one
/// delays no other.
final class PlaybookUsers: Sendable {
    private static let statusMethod: String = "starling_transactionStatus"

    private let workload: Mutex<Workload>
    private let clients: [RPCClient]
    private let start: ContinuousClock.Instant

    init(_ workload: Workload, _ status: ControlReply, start: ContinuousClock.Instant) {
        self.workload = Mutex(workload)
        self.start = start
        clients = status.nodes.compactMap(\.client)
    }

    private var now: Double { (ContinuousClock.now - start).inSeconds }

    func endLoad() { workload.withLock { $0.end(at: now) } }

    /// Runs until its task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for node in workload.withLock(\.nodes) { group.addTask { await self.serve(node) } }
            while let turn = workload.withLock(\.nextTurn),
                (try? await Task.sleep(until: start + .seconds(turn))) != nil
            {
                workload.withLock { _ = $0.takeTurn() }
            }
        }
    }

    /// Compares the accepted transactions with the chain of the node that has the highest head.
    ///
    /// - Parameter isFinal: whether to also request the status of each unmined transaction from its node.
    func audit(_ survey: Survey, isFinal: Bool) async -> TransactionAudit {
        let best: Int = survey.readings.max { ($0.value.height, $1.key) < ($1.value.height, $0.key) }?.key ?? 0
        let state: Workload = workload.withLock { $0 }
        var audit: TransactionAudit = state.audit(nonces: await nonces(of: state.senders, at: best))
        for node in state.nodes where isFinal {
            let hashes: [Hash32] = audit.unmined.filter { $0.node == node }.map(\.hash)
            for (hash, result) in zip(hashes, await call(Self.statusMethod, hashes.map { [.data($0)] }, at: node)) {
                guard let status = result?["status"]?.string else { continue }
                if status == "unknown" { audit.vanished.append(hash) }
                guard hash == audit.unmined.first?.hash else { continue }
                audit.firstStatus = status + (result?["reason"]?.string.map { ": \($0)" } ?? "")
            }
        }
        return audit
    }

    private func serve(_ node: Int) async {
        var (nextLook, nextPoll): (Double, Double) = (0, 0)
        while (try? await Task.sleep(for: .milliseconds(50))) != nil {
            if now >= nextLook {
                let market: Workload.Market? = await market(at: node)
                workload.withLock { $0.set(market, at: node) }
                nextLook = now + 1
            }
            if now >= nextPoll {
                await poll(node)
                nextPoll = now + Workload.pollSeconds
            }
            for (account, transactions) in workload.withLock({ $0.takeBatches(for: node, at: now) }) {
                let responses: [Workload.Response] = await clients[node].submit(transactions)
                workload.withLock { $0.received(responses, account: account, at: now) }
            }
        }
    }

    /// Nil if the node doesn't respond.
    private func market(at node: Int) async -> Workload.Market? {
        guard let block = try? await clients[node].call("eth_getBlockByNumber", ["latest"], flag: false).json else {
            return nil
        }
        let baseFee: UInt256 = UInt256(quantity(block["baseFeePerGas"]?.string) ?? 0)
        // After `advance_time`, the chain is ahead of the system's clock.
        let time: UInt64 = max(UInt64(Date().timeIntervalSince1970), quantity(block["timestamp"]?.string) ?? 0)
        return Workload.Market(baseFee: baseFee, unixTime: time)
    }

    private func poll(_ node: Int) async {
        let accounts: [(account: Int, address: Address)] = workload.withLock { $0.watchedAccounts(at: node, now: now) }
        let nonces: [Address: UInt64] = await nonces(of: accounts.map(\.address), at: node)
        for (account, address) in accounts {
            guard let nonce = nonces[address] else { continue }
            let watched: [(nonce: UInt64, hash: Hash32)] = workload.withLock {
                $0.watched(by: account, nonce: nonce, at: now)
            }
            for (item, result) in zip(
                watched, await call(Self.statusMethod, watched.map { [.data($0.hash)] }, at: node))
            {
                guard result?["status"]?.string == "dropped", let reason = result?["reason"]?.string else { continue }
                workload.withLock { $0.dropped(item.hash, nonce: item.nonce, account: account, reason: reason) }
            }
        }
    }

    /// The accounts' nonces at a node's head. Accounts without a result are omitted.
    private func nonces(of addresses: [Address], at node: Int) async -> [Address: UInt64] {
        let results: [JSON?] = await call(
            "eth_getTransactionCount", addresses.map { [.string("\($0)"), "latest"] }, at: node)
        return Dictionary(
            uniqueKeysWithValues: zip(addresses, results).compactMap { address, result in
                quantity(result?.string).map { (address, $0) }
            })
    }

    /// Makes calls in batches. Returns nil for each that has no result, and stops at a batch without a response.
    private func call(_ method: String, _ calls: [[JSON]], at node: Int) async -> [JSON?] {
        var results: [JSON?] = []
        for first in stride(from: 0, to: calls.count, by: 64) {
            guard let batch = try? await clients[node].batch(method, Array(calls[first...].prefix(64))) else { break }
            results += batch.map { try? $0?.get() }
        }
        return results
    }
}
