public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// A signer of a Clique chain (EIP-225), or a node that only follows one.
///
///     chainChanged -> planning (a job) -> planned, until its time -> building -> sealed -> committed -> chainChanged
///
/// Signers exchange nothing but blocks, so peers don't negotiate this capability.
public struct Clique: ManifestSigner, ConsensusDriver {
    public typealias Message = NoMessages

    /// A request from the application that runs the node.
    public enum Command: Sendable {
        /// Vote for this change in each block that this node signs, as long as the vote has an effect.
        case propose(CliqueProposal)
        /// Stop voting about this address.
        case discard(Address)
    }

    /// The result of one of this consensus engine's jobs.
    public struct JobResult: Sendable {
        enum Content: Sendable {
            /// The plan for the block after `head`; nil if this node may not sign that block.
            case planned(head: Hash32, Result<CliquePlan?, ConsensusError>)
            case answered(ConsensusCall, Result<ConsensusValue, ConsensusCallError>)
            /// An operator's proposal, and why it would halt the chain; `obstacle` is nil if it wouldn't.
            case checked(CliqueProposal, ConsensusCall, obstacle: String?)
            case twin(TwinBranch.Progress)
        }

        let content: Content
    }

    private enum State: Sendable {
        /// Another signer produces the next block, or this node isn't a signer.
        case waiting
        case planning
        case planned(CliquePlan)
        case building(CliquePlan)
    }

    public static let name = CapabilityName("clique", version: 1)
    public static let versions: [UInt64] = []
    /// The delay before the next attempt if a block couldn't be built or committed.
    private static let retryDelay = Duration.seconds(1)
    /// The maximum extra delay of an out-of-turn block while transactions are pending.
    private static let maxLoadDelay: Duration = .seconds(5)

    public let rules: CliqueRules
    public var chain = ChainPort()
    public var needsSideBranches: Bool { false }
    /// Signs blocks; nil for a node that only follows the chain.
    private let key: PrivateKey?
    /// The signer's text in the extra data of its blocks, at most 32 bytes.
    private let vanity: [UInt8]
    private(set) var proposals: [CliqueProposal] = []
    /// The reorganization that an operator has requested, while it is in progress.
    var twins: TwinBranch?
    private var state = State.waiting
    private var buildStart: Instant?
    /// How long this signer's last block took to build.
    private var buildTime: Duration = .zero

    /// Creates the consensus engine for a chain; nil if `CliqueRules` doesn't accept its config.
    public init?(_ config: ChainConfig, key: PrivateKey? = nil, vanity: String = "starling") {
        guard let rules = CliqueRules(chainConfig: config) else { return nil }
        self.rules = rules
        self.key = key
        self.vanity = Array(vanity.utf8)
    }

    public var producer: Address? { key?.publicKey.address }

    public var manifestKey: PrivateKey? { key }

    public mutating func started(_ node: inout CapabilityContext<Self>) { plan(&node) }

    public mutating func clockSet(_ node: inout CapabilityContext<Self>) { plan(&node) }

    public mutating func chainChanged(_ node: inout CapabilityContext<Self>) { plan(&node) }

    public mutating func stopping(_ node: inout CapabilityContext<Self>) {
        state = .waiting
        node.deadline = nil
    }

    public mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .propose(let proposal):
            proposals.removeAll { $0.subject == proposal.subject }
            proposals.append(proposal)
        case .discard(let subject): proposals.removeAll { $0.subject == subject }
        }
        plan(&node)
    }

    /// Starts the job that decides when this node may produce the block after the head.
    private mutating func plan(_ node: inout CapabilityContext<Self>) {
        state = .waiting
        node.deadline = nil
        guard let key, !chain.isSyncing else { return }
        state = .planning
        let (rules, vanity, proposals) = (rules, vanity, proposals)
        let (head, store, now) = (chain.head, chain.store, node.unixTime)
        let source = node.random.fork()
        node.run("plan a block") {
            var random = source
            do throws(ConsensusError) {
                let plan = try rules.plan(
                    after: head, chain: store, signer: key.publicKey.address, vanity: vanity, proposals: proposals,
                    now: now, random: &random)
                return JobResult(content: .planned(head: head.hash, .success(plan)))
            } catch {
                return JobResult(content: .planned(head: head.hash, .failure(error)))
            }
        }
    }

    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        switch result.content {
        case .planned(let head, let plan): planned(plan, after: head, &node)
        case .twin(let progress): twinProgressed(progress, &node)
        case .answered(let call, let answer): node.reply(answer, to: call.receiver)
        case .checked(_, let call, let obstacle?): node.reply(.failure(.failed(obstacle)), to: call.receiver)
        case .checked(let proposal, let call, nil):
            commandReceived(.propose(proposal), &node)
            node.reply(.success(.null), to: call.receiver)
        }
    }

    private mutating func planned(
        _ plan: Result<CliquePlan?, ConsensusError>, after head: Hash32, _ node: inout CapabilityContext<Self>
    ) {
        guard case .planning = state, head == chain.head.hash else { return }
        switch plan {
        case .success(var plan?):
            // The in-turn block needs about one build time each to be built, to arrive and to be imported. An
            // out-of-turn block that is sealed earlier would only be executed and then discarded.
            if plan.draft.difficulty == CliqueHeader.outOfTurnDifficulty, chain.hasTransactions {
                plan.when = plan.when + min(buildTime * 3, Self.maxLoadDelay)
            }
            wait(for: plan, &node)
        case .success(nil): state = .waiting
        case .failure(let error):
            state = .waiting
            chain.reportFailure("\(error)")
            node.deadline = node.now + Self.retryDelay
        }
    }

    private mutating func wait(for plan: CliquePlan, _ node: inout CapabilityContext<Self>) {
        state = .planned(plan)
        node.deadline = max(node.now, node.now + (plan.when - node.unixTime))
    }

    public mutating func transactionsReady(_ node: inout CapabilityContext<Self>) {
        if case .planned(let plan) = state { wait(for: plan, &node) }
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        guard case .planned(var plan) = state else {
            // The last plan has failed.
            if case .waiting = state { self.plan(&node) }
            return
        }
        if !plan.draft.allowsEmptyBlock {
            // `transactionsReady` sets the deadline again.
            guard chain.hasTransactions else { return }
            // The plan may be hours old by now.
            plan.draft.timestamp = max(plan.draft.timestamp, node.unixTime.unixSeconds)
        }
        state = .building(plan)
        buildStart = node.now
        chain.build(plan.draft)
    }

    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        guard !twinResponded(response, &node) else { return }
        if case .built = response, let start = buildStart.take() { buildTime = node.now - start }
        guard case .building(let plan) = state, let key else { return }
        switch response {
        case .built(let built, plan.draft): chain.commit(CliqueHeader.sealed(built.block, with: key))
        case .notBuilt(_, plan.draft): retry(plan, &node)
        case .committed(let block, _?) where block.header.parentHash == plan.draft.parent: retry(plan, &node)
        default: break
        }
    }

    /// Retries the same plan after `retryDelay`. A plan stays valid until the head changes.
    private mutating func retry(_ plan: CliquePlan, _ node: inout CapabilityContext<Self>) {
        var plan = plan
        plan.when = node.unixTime + Self.retryDelay
        wait(for: plan, &node)
    }
}
