public import StarlingBlocks
public import StarlingDevP2P
import StarlingKeyValue
public import StarlingPrimitives
public import StarlingStorage

/// A consensus engine's interface to the node's chain: the chain's current state, and requests to change it.
///
/// The methods only queue requests. The node executes them in order after the engine's handler returns, and calls
/// `chainResponded` for each except the reports, `fetch` and `listTransactions`.
public struct ChainPort: Sendable {
    /// The head of the canonical chain.
    public package(set) var head = ChainHead(hash: Hash32(), header: Header(), totalDifficulty: .zero)
    /// The newest block that was declared safe; nil if none was.
    public package(set) var safe: ChainHead?
    /// The newest block that was declared finalized; nil if none was.
    public package(set) var finalized: ChainHead?
    /// Whether the node is downloading missing blocks, or `maySign` is false. Don't produce blocks while it is true.
    public package(set) var isSyncing = false
    /// False after startup, until a validator has confirmed that it is up to date, and again if another node signs with
    /// its key. After a restore that can take indefinitely long, and `build` and `judge` fail. Sign nothing meanwhile,
    /// but keep relaying.
    public package(set) var maySign: Bool = true
    /// Whether the node is downloading missing blocks.
    public var isDownloading: Bool { isSyncing && !onlyAwaitsEvidence }
    package var onlyAwaitsEvidence: Bool = false
    /// Whether `maySign` is false without a time limit.
    package var isSuspended: Bool = false
    /// Whether the pool has executable transactions.
    public package(set) var hasTransactions = false
    /// The block and state store. Read it in jobs.
    public package(set) var store = ChainStore(MemoryStore())
    /// The genesis block.
    public package(set) var genesis = ChainHead(hash: Hash32(), header: Header(), totalDifficulty: .zero)
    /// The engine's input to fork choice. Changes apply to blocks that arrive later; call `chooseHead` to apply them to
    /// stored blocks.
    public var forkChoice = ForkChoice()

    package var requests: [ChainRequest] = []
    package var validatorRequests: [ValidatorRequest] = []
    package var queries: [ChainQuery] = []
    private var missingHooks: Set<String> = []

    package var hasRequests: Bool { !requests.isEmpty || !validatorRequests.isEmpty || !queries.isEmpty }

    /// Creates a port without a chain. The node sets the properties when it starts.
    public init() {}

    /// Requests a block on a known parent, with the draft's transactions or the pool's best. The response has the block without
    /// a seal. The block isn't stored.
    public mutating func build(_ draft: BlockDraft) { requests.append(.build(draft)) }

    /// Requests validation of a block apart from its seal: the body must match the header, and execution must produce
    /// the header's roots. The block isn't stored. See also `ImportError.exceedsVotingLimits`.
    public mutating func judge(_ block: Block) { requests.append(.judge(block)) }

    /// Adds a sealed block to the chain and sends it to the peers. It becomes the head if the rules prefer it. A
    /// block that was built or judged through this port isn't executed again.
    public mutating func commit(_ block: Block) { requests.append(.commit(block)) }

    /// Downloads a committed block and its missing ancestors from peers, on any branch, and then calls `blockFetched`.
    ///
    /// It always succeeds for a stored block. Otherwise the node tries for 30 s. It does the same by itself when `build`, `judge`,
    /// `commit` or `setHead` fails for an unknown block.
    public mutating func fetch(_ hash: Hash32) { queries.append(.fetch(hash, replies: true)) }

    /// Fetches a block that a validator's message has named, and asks the peer that has delivered the message first.
    ///
    /// The validators' fetches take turns. Above 256 pending ones, the oldest of the validator with the most fail. Without an
    /// `author`, the peer counts in its place.
    public mutating func fetch(_ hash: Hash32, from peer: Peer, namedBy author: Address? = nil) {
        queries.append(.fetch(hash, from: peer.id, namedBy: author, replies: true))
    }

    /// Ends the pending fetches of a block. Each still calls `blockFetched`, with `isStored` false.
    public mutating func cancelFetch(_ hash: Hash32) { queries.append(.cancelFetch(hash)) }

    /// Calls `transactionsListed` with the pool's candidates for the block after the head.
    public mutating func listTransactions() { queries.append(.transactions) }

    /// Makes a stored block the head, even if the rules prefer another one. Fails if that would revert a finalized
    /// block.
    ///
    /// The block is pinned: it stays canonical until the next `setHead` or `chooseHead`, or a restart.
    public mutating func setHead(_ hash: Hash32) {
        forkChoice.held = hash
        requests.append(.setHead(hash))
    }

    /// Unpins the block of `setHead`, and runs fork choice over the head and the stored blocks in `forkChoice.votes`.
    /// The response is `headChosen`.
    public mutating func chooseHead() {
        forkChoice.held = nil
        requests.append(.chooseHead)
    }

    /// Declares a canonical block and all of its ancestors safe or finalized. A safe (justified) block stays canonical
    /// against longer branches, and only `setHead` can revert it. A finalized block is never reverted.
    public mutating func declare(_ finality: Finality, _ hash: Hash32) { requests.append(.declare(finality, hash)) }

    /// Reports to the operator why this node can't produce a block.
    public mutating func reportFailure(_ why: String) { requests.append(.reportFailure(why)) }

    /// Reports a verified proposal or vote from a peer that this validator's own key has signed. If the block is new, and
    /// wasn't built or judged through this port, another node uses the key: with instant finality, `maySign` becomes false.
    public mutating func reportOwnSignature(on header: Header) { queries.append(.ownSignature(header)) }

    /// Reports a missing handler, once per handler.
    mutating func reportMissing(_ hook: String, after event: String) {
        guard missingHooks.insert(hook).inserted else { return }
        reportFailure("\(event), but the consensus engine has no method \(hook); check its name and its parameters")
    }
}
