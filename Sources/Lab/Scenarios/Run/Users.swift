import StarlingBlocks
import StarlingDevP2P
import StarlingEthNode
import StarlingExecution
import StarlingGossip
import StarlingLab
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Synchronization

/// Connects a `Workload` to simulated nodes. It also emulates their transaction journals, which real nodes keep in
/// files.
struct Users {
    /// The interval between calls of `tick`, in seconds.
    static let tickSeconds: Double = 0.25

    /// A node that users submit to.
    private struct Gateway {
        var journal: [PooledTransaction] = []
        var outcomes: OutcomeHistory = OutcomeHistory()
        /// The size of the journal at which it is compacted.
        var compactAt: Int = 4_096
        /// The parts of the journal that are still to be resubmitted after the node's restart.
        var restoring: [[PooledTransaction]] = []
        /// The submitted batches that await replies, by account. The key `Users.restorer` is for a part of the journal.
        var sent: [Int: [PooledTransaction]] = [:]
        var replies: Replies = Replies()
    }

    /// Nodes may reply on other threads.
    private final class Replies: Sendable {
        let byAccount: Mutex<[Int: Submission.Results?]> = Mutex([:])
    }

    private static let restorer: Int = -1

    private(set) var workload: Workload
    private let ledger: Ledger
    private var gateways: [Int: Gateway] = [:]
    private var inputs: [(node: SimulatedNode, input: NodeInput)] = []
    private var nextPoll: Double = 0

    init(_ workload: Workload, _ ledger: Ledger) { (self.workload, self.ledger) = (workload, ledger) }

    mutating func endLoad(at now: Double) { workload.end(at: now) }

    /// Lets the next user place an order, and submits what is due.
    mutating func takeTurn(in simulation: Simulation, at now: Double) {
        for node in workload.nodes { collect(from: node, in: simulation, at: now) }
        if let hash = workload.takeTurn() { ledger.begin(hash, now: simulation.now) }
        for node in workload.nodes { submit(to: node, in: simulation, at: now) }
    }

    /// Retries refused transactions, and polls the status of unmined ones.
    mutating func tick(in simulation: Simulation, at now: Double) {
        let isPollDue: Bool = now >= nextPoll
        if isPollDue { nextPoll = now + Workload.pollSeconds }
        for index in workload.nodes {
            collect(from: index, in: simulation, at: now)
            if isPollDue, let node = available(index, in: simulation) { poll(node, at: now) }
            submit(to: index, in: simulation, at: now)
        }
    }

    /// Handles a node's stop or start: pending batches count as unanswered, and the journal is reloaded.
    mutating func lifeChanged(of node: Int, at now: Double) {
        takeReplies(of: node, at: now)
        guard var gateway = gateways.removeValue(forKey: node) else { return }
        for account in gateway.sent.keys.sorted() where account != Self.restorer {
            workload.received(nil, account: account, at: now)
        }
        var seen: Set<Hash32> = []
        let kept: [PooledTransaction] = gateway.journal.reversed().filter {
            gateway.outcomes[$0.hash] == nil && seen.insert($0.hash).inserted
        }
        (gateway.sent, gateway.replies, gateway.restoring) = (
            [:], Replies(), Submission.parts(of: kept.reversed())
        )
        gateways[node] = gateway
    }

    mutating func note(_ report: LocalTransactionReport, of node: Int, at now: Double) {
        // A transaction's acceptance must be recorded before its outcome.
        takeReplies(of: node, at: now)
        record(report.revived, at: node)
        for outcome in report.outcomes { gateways[node]?.outcomes[outcome.hash] = outcome.status }
    }

    /// Compares the accepted transactions with the chain of `best`, and looks up the unmined ones at their gateways.
    func audit(at best: SimulatedNode, in simulation: Simulation) -> TransactionAudit {
        var audit: TransactionAudit = workload.audit(nonces: Self.nonces(of: workload.senders, at: best))
        for (place, item) in audit.unmined.enumerated() {
            guard let node = available(item.node, in: simulation) else { continue }
            let status: TransactionStatus? = status(of: item.hash, at: node)
            if status == nil { audit.vanished.append(item.hash) }
            if place == 0 { audit.firstStatus = status.map { $0.name + ($0.reason.map { ": \($0)" } ?? "") } }
        }
        return audit
    }

    /// Returns a node if it is running and has finished restoring its journal.
    private func available(_ index: Int, in simulation: Simulation) -> SimulatedNode? {
        guard let node = running(index, in: simulation), gateways[index]?.restoring.isEmpty ?? true else { return nil }
        return node
    }

    private func running(_ index: Int, in simulation: Simulation) -> SimulatedNode? {
        simulation.nodes.dropFirst(index).first.flatMap { $0.isRunning && !$0.isPaused ? $0 : nil }
    }

    private mutating func collect(from index: Int, in simulation: Simulation, at now: Double) {
        takeReplies(of: index, at: now)
        let baseFee: UInt256? = available(index, in: simulation).map { $0.chain.transactionPool.head.baseFee ?? .zero }
        workload.set(baseFee.map { Workload.Market(baseFee: $0, unixTime: simulation.unixTime.unixSeconds) }, at: index)
    }

    private mutating func takeReplies(of index: Int, at now: Double) {
        let replies: [Int: Submission.Results?]? = gateways[index]?.replies.byAccount.withLock { replies in
            defer { replies = [:] }
            return replies
        }
        for (account, results) in (replies ?? [:]).sorted(by: { $0.key < $1.key }) {
            let sent: [PooledTransaction] = gateways[index]?.sent.removeValue(forKey: account) ?? []
            guard account != Self.restorer else {
                if results != nil { gateways[index]?.restoring.removeFirst() }
                continue
            }
            let responses: [Workload.Response]? = results?.map { result in
                if case .failure(let error) = result { .refused("\(error)") } else { .accepted }
            }
            record(zip(sent, responses ?? []).filter { $1.meaning(isInDoubt: false) == .accepted }.map(\.0), at: index)
            workload.received(responses, account: account, at: now)
        }
    }

    private mutating func record(_ transactions: [PooledTransaction], at node: Int) {
        gateways[node]?.journal += transactions
        for transaction in transactions { gateways[node]?.outcomes[transaction.hash] = nil }
    }

    private mutating func submit(to index: Int, in simulation: Simulation, at now: Double) {
        guard let node = running(index, in: simulation) else { return }
        var batches: [(account: Int, transactions: [PooledTransaction])] = workload.takeBatches(for: index, at: now)
        if let part = gateways[index]?.restoring.first, gateways[index]?.sent.isEmpty ?? false {
            batches.append((Self.restorer, part))
        }
        for (account, transactions) in batches {
            gateways[index, default: Gateway()].sent[account] = transactions
            for transaction in transactions { ledger.begin(transaction.hash, now: simulation.now) }
            let receiver: ReplyTo<Submission.Results?> = ReplyTo { [replies = gateways[index]?.replies] results in
                replies?.byAccount.withLock { _ = $0.updateValue(results, forKey: account) }
            }
            let batch = Submission(batch: transactions, isRestored: account == Self.restorer, receiver)
            inputs.append((node, .chain(.submit(batch))))
        }
    }

    /// Removes and returns the inputs for nodes. The caller must deliver them, because the resulting events mutate this
    /// value, which would be an overlapping access.
    mutating func takeInputs() -> [(node: SimulatedNode, input: NodeInput)] {
        defer { inputs = [] }
        return inputs
    }

    private mutating func poll(_ node: SimulatedNode, at now: Double) {
        let accounts: [(account: Int, address: Address)] = workload.watchedAccounts(at: node.index, now: now)
        let nonces: [Address: UInt64] = Self.nonces(of: accounts.map(\.address), at: node)
        for (account, address) in accounts {
            for (nonce, hash) in workload.watched(by: account, nonce: nonces[address] ?? 0, at: now) {
                guard !node.chain.transactionPool.contains(hash),
                    case .dropped(let reason)? = status(of: hash, at: node)
                else { continue }
                workload.dropped(hash, nonce: nonce, account: account, reason: reason)
            }
        }
        guard var gateway = gateways[node.index], gateway.journal.count >= gateway.compactAt else { return }
        let view: PoolView = PoolView(of: node.chain)
        gateway.journal.removeAll { !view.keeps($0.hash) }
        gateway.compactAt = max(4_096, 2 * gateway.journal.count)
        gateways[node.index] = gateway
    }

    /// Returns the status that `starling_transactionStatus` would report.
    private func status(of hash: Hash32, at node: SimulatedNode) -> TransactionStatus? {
        if let location = try? ChainStore(node.store).transactionLocation(hash) {
            return .mined(block: location.number)
        }
        return PoolView(of: node.chain).status(of: hash) ?? gateways[node.index]?.outcomes[hash]
    }

    private static func nonces(of addresses: [Address], at node: SimulatedNode) -> [Address: UInt64] {
        guard !addresses.isEmpty else { return [:] }
        var world: WorldState? = try? WorldState(after: node.chain.status.head.hash, in: ChainStore(node.store))
        return Dictionary(uniqueKeysWithValues: addresses.map { ($0, (try? world?.account($0))?.nonce ?? 0) })
    }
}
