public import StarlingBlocks
public import StarlingPrimitives
import StarlingRLP

/// The header fields that the consensus engine sets before a block is built. The others are derived from the parent and
/// the transactions.
public struct BlockDraft: Hashable, Sendable {
    /// The hash of the block to build on.
    public var parent: Hash32
    /// The header's timestamp, in seconds since the Unix epoch.
    public var timestamp: UInt64
    /// The header's difficulty.
    public var difficulty: UInt256 = 1
    /// The fee recipient.
    public var author: Address
    /// The header's beneficiary: the author, unless the consensus uses the field for something else, such as a vote.
    public var beneficiary: Address
    /// The header's nonce.
    public var nonce: UInt64 = 0
    /// The header's mix hash.
    public var mixHash = Hash32()
    /// Beacon chain withdrawals (EIP-4895). Ignored before Shanghai.
    public var withdrawals: [Withdrawal] = []
    /// The root of the parent beacon block (EIP-4788); zero on a chain without one. It has no effect before Cancun.
    public var parentBeaconBlockRoot = Hash32()
    /// The beacon chain's slot (EIP-7843); 0 on a chain without one. It has no effect before Amsterdam.
    package var slotNumber: UInt64 = 0
    /// The header's extra data, including space for the seal if the consensus needs one.
    public var extraData: [UInt8] = []
    /// The maximum total size of the transactions in bytes. Defaults to the block size limit.
    public var maxTransactionBytes = BlockLimits.maxBuiltTransactionBytes
    /// Whether to build a block without transactions.
    public var allowsEmptyBlock = true
    /// The time after which no further transaction is started, if that is less than the node's own limit. Set it to a fraction of a
    /// round, because the other validators need as long to check the block. External executors keep the node's limit.
    public var maxExecutionTime: Duration?
    /// The block's transactions, in order; nil to select the best from the pool. They needn't be in the pool. If one is
    /// invalid at its position or exceeds a block limit, the build fails with an error that has its index and hash.
    public var transactions: [Transaction]?
    /// Whether those of `transactions` that are invalid or don't fit are left out, instead of failing the build. The others keep
    /// their order.
    public var allowsSkipping: Bool = false

    public init(parent: Hash32, timestamp: UInt64, author: Address) {
        self.parent = parent
        self.timestamp = timestamp
        self.author = author
        beneficiary = author
    }

    /// Creates a draft whose extra data lists the validators, in the format that takes their seals (`BFTExtraData`).
    ///
    /// - Parameter validators: in ascending order.
    public init(parent: Hash32, timestamp: UInt64, author: Address, validators: [Address]) {
        self.init(parent: parent, timestamp: timestamp, author: author)
        mixHash = .bftMixHash
        extraData = BFTExtraData(validators: validators).rlp
    }
}
