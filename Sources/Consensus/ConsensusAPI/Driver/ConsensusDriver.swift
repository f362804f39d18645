public import StarlingDevP2P
public import StarlingExecution
public import StarlingPrimitives

/// A consensus engine: the part of a consensus that exchanges messages, runs timers and decides on blocks. Conform to
/// this protocol to add your own consensus.
///
/// An engine is a `Capability`: it can exchange messages with peers, publish on topics, run jobs and set deadlines. It
/// also has `chain`, through which it reads the node's chain and has blocks built, validated and committed.
///
///     started, chainChanged -> chain.build(draft) -> .built -> sign, or let others agree -> chain.commit(block)
///
/// If nodes exchange only blocks, the engine has no messages (`NoMessages`) and no `versions`, and isn't announced to
/// peers.
///
/// Blocks from peers bypass the engine: the node verifies them with `rules`, imports them and relays them.
public protocol ConsensusDriver: Capability {
    /// The type of the rules.
    associatedtype Rules: ConsensusRules

    /// The rules, which are the same in all nodes of the chain.
    var rules: Rules { get }

    /// The node's chain. Initialize it with `ChainPort()`; the node sets its properties before it calls `started`.
    var chain: ChainPort { get set }

    /// The account with which this node produces blocks; nil, the default, if it produces none.
    var producer: Address? { get }

    /// Called when `chain.head`, `chain.finalized`, `chain.isSyncing` or `chain.maySign` has changed.
    mutating func chainChanged(_ node: inout CapabilityContext<Self>)

    /// Called with the response to a request made through `chain`.
    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>)

    /// Called when the pool has new executable transactions, for chains without empty blocks.
    mutating func transactionsReady(_ node: inout CapabilityContext<Self>)

    /// Called in response to `chain.listTransactions`. The order is by descending profit, and by ascending nonce for
    /// each sender. The list is for the block after the `chain.head` of this call, which may be newer than at the request.
    mutating func transactionsListed(_ transactions: [RecoveredTransaction], _ node: inout CapabilityContext<Self>)

    /// Called once for each `chain.fetch`, when the block is stored, the node has given up, or the fetch is cancelled.
    mutating func blockFetched(_ hash: Hash32, isStored: Bool, _ node: inout CapabilityContext<Self>)

    /// Whether nodes download each other's side branches (docs/specs/tips-1.md). True by default, unless the rules have
    /// instant finality. Return false if the engine only ever builds on the longest chain.
    var needsSideBranches: Bool { get }

    /// The engine's JSON-RPC methods; none by default.
    static var methods: [ConsensusMethod] { get }

    /// Called when the operator calls one of `methods`. Reply to the call, now or after a job.
    mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>)
}

extension ConsensusDriver {
    public var producer: Address? { nil }
    public var needsSideBranches: Bool { !rules.isFinalAtOnce }

    public mutating func chainChanged(_ node: inout CapabilityContext<Self>) {}
    public mutating func transactionsReady(_ node: inout CapabilityContext<Self>) {}

    // These handlers run only for something that the engine requested, so a missing one is probably misspelled.

    /// Reports that the engine lacks this method.
    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        chain.reportMissing("deadlineReached", after: "a deadline is reached")
    }

    /// Reports that the engine lacks this method.
    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        chain.reportMissing("jobCompleted", after: "a job has completed")
    }

    /// Reports that the engine lacks this method.
    public mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        chain.reportMissing("topicMessage", after: "a message has arrived on \(message.topic)")
        return .ignore
    }

    /// Reports that the engine lacks this method.
    public mutating func transactionsListed(
        _ transactions: [RecoveredTransaction], _ node: inout CapabilityContext<Self>
    ) {
        chain.reportMissing("transactionsListed", after: "the pool's transactions are listed")
    }

    /// Reports that the engine lacks this method.
    public mutating func blockFetched(_ hash: Hash32, isStored: Bool, _ node: inout CapabilityContext<Self>) {
        chain.reportMissing("blockFetched", after: "a fetch has ended")
    }

    /// Reports that the engine lacks this method.
    public mutating func talkEnded(ticket: UInt64, _ response: [UInt8]?, _ node: inout CapabilityContext<Self>) {
        chain.reportMissing("talkEnded", after: "a talk request has ended")
    }

    /// Reports that the engine lacks this method.
    public mutating func talkRequested(_ request: TalkRequest, _ node: inout CapabilityContext<Self>) -> [UInt8] {
        chain.reportMissing("talkRequested", after: "a talk request has arrived")
        return []
    }

    public static var methods: [ConsensusMethod] { [] }
    public mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        node.reply(.failure(.failed("the consensus has no method \(call.method)")), to: call.receiver)
    }
}
