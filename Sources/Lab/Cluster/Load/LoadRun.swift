import Foundation
import StarlingBlocks
import StarlingJSONRPC
import StarlingLab
import StarlingPrimitives
import Synchronization

extension LoadPlan {
    /// Sends the transactions, and waits until all nodes have them in their chain, or until `wait` has elapsed.
    ///
    /// If the task is cancelled, it returns the results so far.
    ///
    /// - Parameter progress: called twice a second.
    /// - Throws: only before the first transaction: if the plan is wrong or doesn't suit the chain, or if no node
    ///   responds.
    package func run(progress: @Sendable (LoadProgress) -> Void = { _ in }) async throws(ClusterError) -> LoadReport {
        try check()
        let clients = nodes.map { RPCClient(url: $0, token: token) }
        do {
            return await LoadRun(self, clients, try await LoadChain(self, clients)).run(progress)
        } catch {
            guard Task.isCancelled else { throw error }
            return LoadReport(planned: count, interrupted: true)
        }
    }
}

/// A running load test. Each sender and each watched node has its own task, so an unresponsive node delays no other.
private final class LoadRun: Sendable {
    private let plan: LoadPlan
    private let clients: [RPCClient]
    private let chain: LoadChain
    private let began = ContinuousClock.now
    private let ledger = Mutex(LoadLedger())
    /// The indices of the senders that the run still waits for. After the sending period, a sender whose node doesn't
    /// respond is removed.
    private let busy = Mutex<Set<Int>>([])

    init(_ plan: LoadPlan, _ clients: [RPCClient], _ chain: LoadChain) {
        (self.plan, self.clients, self.chain) = (plan, clients, chain)
    }

    private var now: Double { began.duration(to: .now) / .seconds(1) }

    func run(_ progress: @Sendable (LoadProgress) -> Void) async -> LoadReport {
        let shares = plan.shares
        busy.withLock { $0 = Set(shares.indices) }
        ledger.withLock { $0.needsReceipts = chain.runsCode }
        let final = await withTaskGroup(of: Void.self, returning: LoadLedger.self) { group in
            for (index, share) in shares.enumerated() { group.addTask { await self.send(share, index) } }
            for node in clients.indices { group.addTask { await self.watch(node) } }
            if chain.runsCode { group.addTask { await self.readReceipts() } }
            while !Task.isCancelled, now < (plan.duration + plan.wait) / .seconds(1) {
                try? await Task.sleep(for: .milliseconds(500))
                progress(ledger.withLock { $0.progress(at: now) })
                guard busy.withLock({ $0.isEmpty }) else { continue }
                let state = ledger.withLock { $0 }
                if state.isComplete {
                    group.cancelAll()
                    return state
                }
            }
            group.cancelAll()
            return ledger.withLock { $0 }
        }
        var report = final.report
        (report.planned, report.interrupted, report.seconds) = (
            plan.count, Task.isCancelled, (now * 1000).rounded() / 1000
        )
        if report.lost > 0 { report.waiting = await waiting(final.lost) }
        return report
    }

    private func send(_ share: LoadPlan.Share, _ index: Int) async {
        defer { busy.withLock { _ = $0.remove(index) } }
        var (signer, outbox) = (LoadSigner(plan, share, chain), LoadOutbox())
        // The last transactions get one more second to be sent.
        let end = plan.duration / .seconds(1) + 1
        while !Task.isCancelled {
            let time = now
            // At most 128 are signed at a time, so that a sender that is behind keeps sending, and yields its thread.
            let ahead = min(share.due(at: time + 1), signer.count + 128)
            while signer.count < ahead, !outbox.isFull { outbox.add(signer.next()) }
            let batch = outbox.batch(due: time < end ? share.due(at: time) : nil)
            guard !batch.isEmpty else {
                if share.due(at: time) == share.count { return }
                try? await Task.sleep(for: .milliseconds(25))
                continue
            }
            let hashes = batch.map(\.hash)
            ledger.withLock { $0.sending(hashes, to: share.node, at: now) }
            let outcomes = outbox.received(await clients[share.node].submit(batch))
            guard !Task.isCancelled else { return }
            ledger.withLock { $0.received(outcomes, for: hashes) }
            if time >= end, outcomes.contains(.unanswered) { busy.withLock { _ = $0.remove(index) } }
            if outcomes.contains(where: { $0 != .accepted }) {
                try? await Task.sleep(for: .milliseconds(200))
            } else if outbox.batch(due: share.due(at: time)).isEmpty {
                // Without a backlog, wait so that the next batch is larger.
                try? await Task.sleep(for: .seconds(max(0, min(time + 0.1, plan.duration / .seconds(1)) - now)))
            }
        }
    }

    /// Polls a node's head.
    ///
    /// The block number is cheap to request, so it is polled first. A new head at the same height is noticed within a
    /// second.
    private func watch(_ node: Int) async {
        var last: (number: String?, time: Double)?
        while !Task.isCancelled {
            do {
                let number = try await clients[node].call("eth_blockNumber").string
                if last.map({ $0.number != number || now - $0.time > 1 }) ?? true {
                    try await readHead(node)
                    last = (number, now)
                }
            } catch {
                guard !Task.isCancelled else { return }
                ledger.withLock { $0.missed(node) }
                last = nil
            }
            try? await Task.sleep(for: .milliseconds(max(100, 10 * clients.count)))
        }
    }

    private func readHead(_ node: Int) async throws {
        // The header is requested first: it is small, and another node has usually reported the block already. Not
        // every client has this method.
        let header = try? await clients[node].call("eth_getHeaderByNumber", ["latest"]).json
        if let head = header?["hash"]?.string.flatMap({ Hash32(hex: $0) }),
            ledger.withLock({ $0.saw(known: head, at: node) })
        {
            return
        }
        var branch = [try await block("eth_getBlockByNumber", "latest", node)]
        let time = now
        while let child = branch.last, child.number > chain.floor, !ledger.withLock({ $0.knows(child.parent) }) {
            let parent = try await block("eth_getBlockByHash", child.parent.description, node)
            guard parent.number == child.number - 1 else {
                throw RPCClient.Failure(description: "the parent block has an unexpected number")
            }
            branch.append(parent)
        }
        ledger.withLock { $0.saw(branch, at: node, time: time) }
    }

    private func block(_ method: String, _ name: String, _ node: Int) async throws -> LoadLedger.Block {
        func hash(_ value: JSON?) -> Hash32? { value?.string.flatMap { Hash32(hex: $0) } }
        let json = try await clients[node].call(method, [name], flag: false).json
        guard let own = hash(json["hash"]), let parent = hash(json["parentHash"]),
            let number = quantity(json["number"]?.string),
            let transactions = json["transactions"]?.array
        else { throw RPCClient.Failure(description: "the response is not a block") }
        let isNew = !ledger.withLock { $0.knows(own) }
        return LoadLedger.Block(
            hash: own, parent: parent, number: number, transactions: isNew ? transactions.compactMap(hash) : [])
    }

    /// Counts the failed transactions of each block, at the first node that has it in its chain.
    private func readReceipts() async {
        var node = 0
        while !Task.isCancelled {
            if let (block, transactions) = ledger.withLock({ $0.nextUnchecked }) {
                if let failed = await failures(among: transactions, in: block, at: node) {
                    ledger.withLock { $0.checked(block, failed: failed) }
                    continue
                }
                node = (node + 1) % clients.count
            }
            try? await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Nil if the node doesn't return all receipts, or has the transactions in another block.
    private func failures(among transactions: [Hash32], in block: Hash32, at node: Int) async -> Int? {
        var count = 0
        for start in stride(from: 0, to: transactions.count, by: 64) {
            let calls = transactions[start...].prefix(64).map { [JSON.data($0)] }
            let receipts = (try? await clients[node].batch("eth_getTransactionReceipt", calls))?.compactMap {
                try? $0?.get()
            }
            guard let receipts, receipts.count(where: { $0["blockHash"]?.string == block.description }) == calls.count
            else { return nil }
            count += receipts.count { $0["status"]?.string == "0x0" }
        }
        return count
    }

    /// How many of the transactions their nodes still have.
    private func waiting(_ lost: [(hash: Hash32, node: Int)]) async -> Int {
        await withTaskGroup(of: Int.self) { group in
            for (node, entries) in Dictionary(grouping: lost, by: \.node) {
                group.addTask {
                    var count = 0
                    for start in stride(from: 0, to: entries.count, by: 64) {
                        let calls = entries[start...].prefix(64).map { [JSON.data($0.hash)] }
                        guard let results = try? await self.clients[node].batch("eth_getTransactionByHash", calls)
                        else { break }
                        count += results.count { (try? $0?.get())?["hash"]?.string != nil }
                    }
                    return count
                }
            }
            return await group.reduce(0, +)
        }
    }
}

extension RPCClient {
    /// Submits transactions with one request.
    func submit(_ transactions: [PooledTransaction]) async -> [Workload.Response] {
        let results = try? await batch("eth_sendRawTransaction", transactions.map { [.data($0.encoded)] })
        return transactions.indices.map { index in
            switch results?[index] {
            case .success?: .accepted
            case .failure(let failure)?: .refused(failure.description)
            case nil: .unanswered
            }
        }
    }
}
