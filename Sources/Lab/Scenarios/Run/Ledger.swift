import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import Synchronization

/// Records which messages have reached which nodes, and when.
final class Ledger: Sendable {
    struct Item {
        let sent: Instant
        var seen: [UInt64]
        var arrivals: [(node: UInt32, delay: Float)] = []

        init(sent: Instant, nodes: Int) {
            self.sent = sent
            seen = [UInt64](repeating: 0, count: (nodes + 63) / 64)
        }

        /// Records the first arrival at a node. Returns whether it was the first.
        mutating func note(_ node: Int, _ now: Instant) -> Bool {
            let bit = UInt64(1) << UInt64(node & 63)
            guard seen[node >> 6] & bit == 0 else { return false }
            seen[node >> 6] |= bit
            arrivals.append((UInt32(node), Float((now - sent).inSeconds)))
            return true
        }
    }

    private struct State {
        var order: [Hash32] = []
        var items: [Hash32: Item] = [:]
        /// The nodes that received a message before `begin` was called for it.
        var early: [Hash32: [Int]] = [:]
        /// The number of distinct messages that each node has received.
        var first: [UInt64]

        mutating func note(_ hash: Hash32, at node: Int, _ now: Instant) {
            if items[hash]?.note(node, now) == true { first[node] &+= 1 }
        }
    }

    private let state: Mutex<State>
    private let nodes: Int
    private let keepsEarly: Bool

    /// - Parameter keepsEarly: whether to record arrivals that precede `begin`. A BFT block can have those, because its
    ///   proposer may be the last to collect all votes.
    init(nodes: Int, keepsEarly: Bool = false) {
        self.nodes = nodes
        self.keepsEarly = keepsEarly
        state = Mutex(State(first: [UInt64](repeating: 0, count: nodes)))
    }

    /// Records that a transaction or block is sent for the first time.
    func begin(_ hash: Hash32, now: Instant) {
        state.withLock { state in
            guard state.items[hash] == nil else { return }
            state.order.append(hash)
            state.items[hash] = Item(sent: now, nodes: nodes)
            for node in state.early.removeValue(forKey: hash) ?? [] { state.note(hash, at: node, now) }
        }
    }

    func arrived(_ hash: Hash32, at node: Int, now: Instant) {
        state.withLock { state in
            if keepsEarly, state.items[hash] == nil { return state.early[hash, default: []].append(node) }
            state.note(hash, at: node, now)
        }
    }

    /// All messages in the order in which they were sent.
    var items: [(hash: Hash32, item: Item)] {
        state.withLock { state in state.order.compactMap { hash in state.items[hash].map { (hash, $0) } } }
    }

    /// The number of distinct messages that have reached a node.
    func distinct(at node: Int) -> UInt64 { state.withLock { $0.first[node] } }
}

/// Wraps a node's executor, and reports each transaction that the node sees to the `Ledger`.
struct ObservedExecutor: BlockExecutor {
    var executor: any BlockExecutor
    let ledger: Ledger
    let node: Int

    var limitsProposalTime: Bool { true }

    func forNewBlock(within time: Duration) -> any BlockExecutor { forNewBlock(within: time, fillTime: time) }

    /// Only a `SlowExecutor` gets time limits, because any other would read a real clock.
    func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor {
        var limited = self
        limited.executor = (executor as? SlowExecutor)?.forNewBlock(within: time, fillTime: fillTime) ?? executor
        return limited
    }

    private func note(_ transaction: RecoveredTransaction) {
        if let now = Simulation.jobTime.get() { ledger.arrived(transaction.transaction.hash, at: node, now: now) }
    }

    func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        note(transaction)
        return try executor.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
    }

    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try executor.callAsSystem(contract, input, on: &state, in: context, config: config)
    }

    func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        note(transaction)
        try executor.check(transaction, on: &state, in: context, config: config)
    }
}
