public import StarlingBlocks
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

/// The rules of a consensus: header validation and fork choice. All nodes of a chain have the same rules. Block
/// production belongs to the `ConsensusDriver`.
///
/// Every method is a synchronous function of its arguments and the store, without a clock, locks or mutable state,
/// and runs in a job on a worker thread. If the rules need to remember something about a header, they return it as
/// `records`, which are stored in the same atomic batch as the block.
///
/// The node runs basic checks first. A header passed to `verify` has its parent's hash and the next number, a timestamp
/// between the parent's and 2^48, a gas limit and base fee consistent with the parent, and the fields of its fork.
public protocol ConsensusRules: Sendable {
    /// Verifies the parts of a header that don't depend on the body or the state: its fields against the parent's,
    /// and its seal.
    ///
    /// Throw `futureBlock` only if all other checks pass, because such a block is kept until its timestamp.
    ///
    /// - Parameter parent: the header's parent. It and its ancestors are in the store.
    @discardableResult
    func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader

    /// Returns the header without the bytes that neither its hash nor `verify` covers, which anybody can add. The node stores and
    /// relays only the result, which must have the same hash. By default nothing is removed; `SealedHeader` refuses such bytes.
    func strippingUnsignedBytes(from header: Header) -> Header

    /// Returns the block's author, the fee recipient, according to the header. It may be zero for a genesis header.
    func author(of header: Header) throws(ConsensusError) -> Address

    /// The author of a block whose parent is unknown. Return nil if the header alone doesn't prove the author, or if
    /// the author can't belong to the chain that ends at `head`; the block is then discarded. Its number and its timestamp
    /// are at most 2^48.
    ///
    /// - Complexity: must be that of checking the seal, without reading ancestors.
    func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address?

    /// Whether the chain that ends at `candidate` replaces the one that ends at `current`. By default, the longer
    /// chain is better.
    ///
    /// This must be a strict order; otherwise nodes that have seen the same blocks could stay on different branches.
    /// Regardless of the result, a branch that lacks a finalized or pinned block doesn't become canonical.
    func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool

    /// Fork choice for rules that need the chain or the engine's state. The node calls this form. By default it applies
    /// `isBetter(_:than:)` to the branches that `choice` allows.
    ///
    /// Return `choice.isHeavier(…)` or `choice.isLonger(…)`. With a custom comparison, only finalized blocks are
    /// guaranteed to stay canonical. The ancestors of `candidate` are in the store; `candidate` itself may not be yet.
    func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice) -> Bool

    /// Whether the chain has instant finality: each valid block is final, because its seal proves a quorum. False by
    /// default.
    var isFinalAtOnce: Bool { get }

    /// The time between blocks in seconds; nil, the default, if the rules don't define it. It determines when the node
    /// announces its head again, and when it warns the operator that the chain has stalled.
    var period: UInt64? { get }

    /// The time in seconds from `head` until the next block is due; `period` by default, and 0 if none is due. Implement it
    /// if the period changes with the height, or if empty blocks are rarer. Health checks and stall warnings use it.
    ///
    /// - Complexity: must be O(1), because it runs on the node's home loop.
    func blockInterval(after head: ChainHead, hasTransactions: Bool) -> UInt64?

    /// Whether this valid block was produced in turn. If not, metrics count a missed slot. True by default.
    func isInTurn(_ header: Header) -> Bool

    /// The producers of the block after `head`, for reports to the operator; nil, the default, if they aren't known.
    func producers(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> BlockProducers?

    /// The rules for blocks from a trusted source, such as the operator's file or a consensus client. Defaults to
    /// `self`.
    var forTrustedSource: any ConsensusRules { get }
}

extension ConsensusRules {
    /// The author stated by the header.
    public func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        try? author(of: header)
    }

    public func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool {
        candidate.isLonger(than: current)
    }

    public func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice) -> Bool
    {
        isBetter(candidate, than: current)
            && (candidate.header.parentHash == current.hash || choice.allows(candidate, chain: chain))
    }

    public func strippingUnsignedBytes(from header: Header) -> Header { header }
    public var isFinalAtOnce: Bool { false }
    public var period: UInt64? { nil }
    public func blockInterval(after head: ChainHead, hasTransactions: Bool) -> UInt64? { period }
    public func isInTurn(_ header: Header) -> Bool { true }
    public func producers(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> BlockProducers? { nil }
    public var forTrustedSource: any ConsensusRules { self }
}
