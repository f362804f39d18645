public import Chain
public import Primitives
public import SansIO
public import Storage

/// The rules of a consensus: which headers are valid, and which branch is preferred. All nodes of a chain have the
/// same rules. Making blocks is the duty of the `ConsensusDriver`.
///
/// Every method is a synchronous function of its arguments and the store, without a clock, locks or mutable state,
/// and runs in a job on a worker thread. If the rules need to remember something about a header, they return it as
/// `records`, which are stored in the same atomic batch as the block.
///
/// The node refuses impossible headers before it asks the rules. A header that `verify` sees has its parent's hash and the next
/// number, a timestamp from the parent's up to 2^48, gas and base fee that follow from the parent, and the fields of its fork.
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

    /// The author of the block, who gets its fees, according to the header. It may be zero for a genesis header.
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
    /// Whatever it says, a branch that lacks a block that the driver has decided on stays aside.
    func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool

    /// The same for rules that need the chain, or what the driver knows. This is the form that the node calls. By default it is the
    /// short form, for branches that `choice` allows.
    ///
    /// Return `choice.isHeavier(…)` or `choice.isLonger(…)`, or compare in your own way: then only a finalized block is sure to
    /// stay in the chain. The ancestors of `candidate` are in the store; it may not be yet.
    func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice) -> Bool

    /// Whether each valid block is final, because its seal proves that a quorum has agreed on it. False by default.
    var isFinalAtOnce: Bool { get }

    /// The time between blocks in seconds; nil, the default, if the rules don't define it. It determines when the
    /// node announces its head again, and when it warns the operator that the chain stands still.
    var period: UInt64? { get }

    /// The time in seconds from `head` until the next block is due; `period` by default, and 0 if none is due. Implement it
    /// if the period changes with the height, or if empty blocks are rarer. Health checks and stall warnings use it.
    ///
    /// - Complexity: must be O(1), because it runs on the node's home loop.
    func blockInterval(after head: ChainHead, hasTransactions: Bool) -> UInt64?

    /// Whether the producer whose turn it was has made this valid block. If not, metrics count a missed slot. True by
    /// default.
    func isInTurn(_ header: Header) -> Bool

    /// The producers of the block after `head`, for reports to the operator; nil, the default, if they aren't known.
    func producers(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> BlockProducers?

    /// The same rules for blocks from a trusted source, such as the operator's file or a consensus client. By default they are no
    /// others.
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
