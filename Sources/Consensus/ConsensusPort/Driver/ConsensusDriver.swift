public import DevP2P
public import Execution
public import Primitives

/// The part of a consensus that communicates, waits and decides. Conform to this protocol to add your own consensus.
///
/// A driver is a `Capability`: it may exchange messages with peers, publish on topics, run jobs and set deadlines. In
/// addition it has `chain`, by which it reads the node's chain and requests that blocks are built, judged and
/// committed.
///
///     started, chainChanged -> chain.build(draft) -> .built -> sign, or let others agree -> chain.commit(block)
///
/// If the nodes exchange nothing but blocks, the driver has no messages (`NoMessages`) and no `versions`. Then it
/// isn't announced to peers.
///
/// Blocks from peers don't pass through the driver: the node verifies them by `rules`, imports them and relays them.
public protocol ConsensusDriver: Capability {
    /// The type of the rules.
    associatedtype Rules: ConsensusRules

    /// The rules, which are the same in all nodes of the chain.
    var rules: Rules { get }

    /// The node's chain. Initialize it with `ChainPort()`; the node sets its properties before it calls `started`.
    var chain: ChainPort { get set }

    /// The account by which this node makes blocks; nil if it makes none, which is the default.
    var producer: Address? { get }

    /// Called when `chain.head`, `chain.finalized`, `chain.isSyncing` or `chain.maySign` has changed.
    mutating func chainChanged(_ node: inout CapabilityContext<Self>)

    /// Called with the response to a request that was made through `chain`. Every driver needs it: without it the compiler warns.
    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>)

    /// Called when the pool has new transactions that can be executed, for chains without empty blocks.
    mutating func transactionsReady(_ node: inout CapabilityContext<Self>)

    /// Called for `chain.listTransactions`: by descending profit, and those of one sender by ascending nonce.
    mutating func transactionsListed(_ transactions: [RecoveredTransaction], _ node: inout CapabilityContext<Self>)

    /// Called once for each `chain.fetch`, when the block is stored or the node has given up.
    mutating func blockFetched(_ hash: Hash32, isStored: Bool, _ node: inout CapabilityContext<Self>)

    /// Whether nodes download each other's side branches (docs/specs/tips-1.md). By default they do, unless blocks are final at once.
    /// Return false if the engine only ever builds on the longest chain.
    var needsSideBranches: Bool { get }

    /// What the operator of the node can call; nothing by default.
    static var methods: [ConsensusMethod] { get }

    /// Called when the operator calls one of `methods`. Reply to the call, now or after a job.
    mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>)

    /// The former name of `handleRPC`, whose default implementation calls it. Deprecated.
    mutating func called(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>)
}

extension ConsensusDriver {
    public var producer: Address? { nil }
    public var needsSideBranches: Bool { !rules.isFinalAtOnce }
    public mutating func blockFetched(_ hash: Hash32, isStored: Bool, _ node: inout CapabilityContext<Self>) {}

    public mutating func chainChanged(_ node: inout CapabilityContext<Self>) {}
    public mutating func transactionsReady(_ node: inout CapabilityContext<Self>) {}

    // These are called only for what the driver has asked for. So if it lacks one, it has probably misspelled it.

    /// Tells the operator that the driver lacks this method.
    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        chain.reportMissing("deadlineReached", after: "a deadline is reached")
    }

    /// Tells the operator that the driver lacks this method.
    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        chain.reportMissing("jobCompleted", after: "a job has completed")
    }

    /// Tells the operator that the driver lacks this method.
    public mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        chain.reportMissing("topicMessage", after: "a message has arrived on \(message.topic)")
        return .ignore
    }

    /// Reports that the driver lacks this method.
    public mutating func transactionsListed(
        _ transactions: [RecoveredTransaction], _ node: inout CapabilityContext<Self>
    ) {
        chain.reportMissing("transactionsListed", after: "the pool's transactions are listed")
    }

    public static var methods: [ConsensusMethod] { [] }
    public mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) { called(call, &node) }
    public mutating func called(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        node.reply(.failure(.failed("the consensus has no method \(call.method)")), to: call.receiver)
    }
}
