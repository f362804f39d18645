public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The consensus engine of a proof-of-work chain. It mines if it has a key, and otherwise only follows the chain.
///
///     chainChanged -> build -> search (jobs) until a nonce is found -> commit -> chainChanged
///
/// Several nodes often find a block at the same height, so such a chain is useful for testing fork choice and
/// reorganizations. Each node tries at most 4,000 nonces per second, on any hardware and in the simulator.
public struct ProofOfWork: ConsensusPlugin {
    public typealias Message = NoMessages

    /// The result of a search.
    public struct JobResult: Sendable {
        let seed: Hash32
        let nonce: UInt64?
    }

    public static let name = CapabilityName("pow", version: 1)
    public static let versions: [UInt64] = []

    /// The number of nonces that a job tries: less than a millisecond of work.
    private static let attempts: UInt64 = 200
    private static let pause = Duration.milliseconds(50)
    private static let attemptsPerSecond = attempts * 20
    /// The delay before the next attempt if a block couldn't be built or committed.
    private static let retryDelay = Duration.seconds(1)

    public let rules: WorkRules
    public var chain = ChainPort()
    public var needsSideBranches: Bool { false }
    private let key: PrivateKey?
    /// The block being mined, without its nonce, and its `WorkRules.seed`.
    private var candidate: (block: Block, seed: Hash32)?
    private var isSearching = false

    public init?(genesis: Genesis, key: PrivateKey?) {
        guard let rules = WorkRules(genesis) else { return nil }
        (self.rules, self.key) = (rules, key)
    }

    public static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64) {
        genesis.config.clique = nil
        genesis.config.sections[title] = ["period": period]
        genesis.extraData = []
        genesis.difficulty = UInt256(UInt64(max(1, producers.count))) &* UInt256(attemptsPerSecond) &* UInt256(period)
    }

    public var producer: Address? { key?.publicKey.address }

    public mutating func started(_ node: inout CapabilityContext<Self>) { build(&node) }

    public mutating func chainChanged(_ node: inout CapabilityContext<Self>) { build(&node) }

    public mutating func stopping(_ node: inout CapabilityContext<Self>) {
        candidate = nil
        node.deadline = nil
    }

    private mutating func build(_ node: inout CapabilityContext<Self>) {
        candidate = nil
        node.deadline = nil
        guard let producer, !chain.isSyncing else { return }
        let timestamp = max(chain.head.timestamp, node.unixTime.unixSeconds)
        var draft = BlockDraft(parent: chain.head.hash, timestamp: timestamp, author: producer)
        draft.difficulty = rules.difficulty(after: chain.head.header, at: timestamp)
        chain.build(draft)
    }

    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        switch response {
        case .built(let built, let draft) where draft.parent == chain.head.hash:
            candidate = (built.block, WorkRules.seed(of: built.block.header))
            search(&node)
        case .notBuilt(_, let draft) where draft.parent == chain.head.hash: node.deadline = node.now + Self.retryDelay
        case .committed(_, _?): node.deadline = node.now + Self.retryDelay
        default: break
        }
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        // Rebuild the block each second: the difficulty depends on the timestamp, and there may be new transactions.
        guard let candidate, candidate.block.header.timestamp >= node.unixTime.unixSeconds else { return build(&node) }
        search(&node)
    }

    private mutating func search(_ node: inout CapabilityContext<Self>) {
        guard let candidate, !isSearching else { return }
        isSearching = true
        let (seed, difficulty, first) = (candidate.seed, candidate.block.header.difficulty, node.random.next())
        node.run("search for a nonce") {
            JobResult(
                seed: seed,
                nonce: WorkRules.nonce(for: seed, difficulty: difficulty, from: first, attempts: Self.attempts))
        }
    }

    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        isSearching = false
        guard let candidate else { return }
        guard let nonce = result.nonce, result.seed == candidate.seed else {
            node.deadline = node.now + Self.pause
            return
        }
        self.candidate = nil
        var header = candidate.block.header
        header.nonce = nonce
        chain.commit(Block(header: header, body: candidate.block.body))
    }
}
