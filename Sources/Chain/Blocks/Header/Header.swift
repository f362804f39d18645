import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// The header of a block (Yellow Paper, section 4.4).
///
/// The fields from `baseFeePerGas` on were added by forks, in this order: a header that has one of them has all before
/// it.
///
/// The fields are in copy-on-write storage, because they take 800 bytes and most values that a node handles contain a
/// header.
public struct Header: Sendable {
    struct Fields: Hashable {
        var parentHash = Hash32()
        var ommersHash = Hash32.emptyListHash
        var beneficiary = Address()
        var stateRoot = Hash32.emptyTrieRoot
        var transactionsRoot = Hash32.emptyTrieRoot
        var receiptsRoot = Hash32.emptyTrieRoot
        var logsBloom = Bloom()
        var difficulty = UInt256.zero
        var number: UInt64 = 0
        var gasLimit: UInt64 = 0
        var gasUsed: UInt64 = 0
        var timestamp: UInt64 = 0
        var extraData: [UInt8] = []
        var mixHash = Hash32()
        var nonce: UInt64 = 0
        var baseFeePerGas: UInt256?
        var withdrawalsRoot: Hash32?
        var blobGasUsed: UInt64?
        var excessBlobGas: UInt64?
        var parentBeaconBlockRoot: Hash32?
        var requestsHash: Hash32?
        var blockAccessListHash: Hash32?
        var slotNumber: UInt64?
    }

    /// `@unchecked Sendable`: it is mutated only while it is uniquely referenced.
    private final class Storage: @unchecked Sendable {
        @exclusivity(unchecked) var fields: Fields

        init(_ fields: Fields) { self.fields = fields }
    }

    private var storage: Storage

    var fields: Fields {
        _read { yield storage.fields }
        _modify {
            if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.fields) }
            yield &storage.fields
        }
    }

    /// The hash of the parent block's header.
    public var parentHash: Hash32 {
        get { storage.fields.parentHash }
        set { fields.parentHash = newValue }
    }

    /// Keccak-256 of the RLP of the body's ommers.
    public var ommersHash: Hash32 {
        get { storage.fields.ommersHash }
        set { fields.ommersHash = newValue }
    }

    /// The account that gets the fees. Under Clique the signer gets them, and this is the address voted on (EIP-225).
    public var beneficiary: Address {
        get { storage.fields.beneficiary }
        set { fields.beneficiary = newValue }
    }

    /// The root of the state trie after this block.
    public var stateRoot: Hash32 {
        get { storage.fields.stateRoot }
        set { fields.stateRoot = newValue }
    }

    /// The root of the trie of the body's transactions.
    public var transactionsRoot: Hash32 {
        get { storage.fields.transactionsRoot }
        set { fields.transactionsRoot = newValue }
    }

    /// The root of the trie of the transactions' receipts.
    public var receiptsRoot: Hash32 {
        get { storage.fields.receiptsRoot }
        set { fields.receiptsRoot = newValue }
    }

    /// The union of the receipts' blooms.
    public var logsBloom: Bloom {
        get { storage.fields.logsBloom }
        set { fields.logsBloom = newValue }
    }

    /// The difficulty; 0 after the merge.
    public var difficulty: UInt256 {
        get { storage.fields.difficulty }
        set { fields.difficulty = newValue }
    }

    /// The number of ancestors; 0 for genesis.
    public var number: UInt64 {
        get { storage.fields.number }
        set { fields.number = newValue }
    }

    /// The maximum gas of the block.
    public var gasLimit: UInt64 {
        get { storage.fields.gasLimit }
        set { fields.gasLimit = newValue }
    }

    /// The gas used by the block's transactions.
    public var gasUsed: UInt64 {
        get { storage.fields.gasUsed }
        set { fields.gasUsed = newValue }
    }

    /// Seconds since the Unix epoch.
    public var timestamp: UInt64 {
        get { storage.fields.timestamp }
        set { fields.timestamp = newValue }
    }

    /// Up to 32 arbitrary bytes from the proposer; under Clique, the vanity, signers and seal (EIP-225).
    public var extraData: [UInt8] {
        get { storage.fields.extraData }
        set { fields.extraData = newValue }
    }

    /// The mix hash of proof of work, or `prevRandao` of a proof-of-stake block (EIP-4399).
    public var mixHash: Hash32 {
        get { storage.fields.mixHash }
        set { fields.mixHash = newValue }
    }

    /// The nonce of proof of work, or Clique's vote; encoded as eight bytes, big-endian.
    public var nonce: UInt64 {
        get { storage.fields.nonce }
        set { fields.nonce = newValue }
    }

    /// The base fee in wei per unit of gas (EIP-1559, London).
    public var baseFeePerGas: UInt256? {
        get { storage.fields.baseFeePerGas }
        set { fields.baseFeePerGas = newValue }
    }

    /// The root of the trie of the body's withdrawals (EIP-4895, Shanghai).
    public var withdrawalsRoot: Hash32? {
        get { storage.fields.withdrawalsRoot }
        set { fields.withdrawalsRoot = newValue }
    }

    /// The blob gas of the block's transactions (EIP-4844, Cancun).
    public var blobGasUsed: UInt64? {
        get { storage.fields.blobGasUsed }
        set { fields.blobGasUsed = newValue }
    }

    /// The running total of blob gas above the target (EIP-4844, Cancun).
    public var excessBlobGas: UInt64? {
        get { storage.fields.excessBlobGas }
        set { fields.excessBlobGas = newValue }
    }

    /// The root of the parent beacon block (EIP-4788, Cancun).
    public var parentBeaconBlockRoot: Hash32? {
        get { storage.fields.parentBeaconBlockRoot }
        set { fields.parentBeaconBlockRoot = newValue }
    }

    /// The hash of the execution requests (EIP-7685, Prague).
    public var requestsHash: Hash32? {
        get { storage.fields.requestsHash }
        set { fields.requestsHash = newValue }
    }

    /// Keccak-256 of the block's access list (EIP-7928, Amsterdam).
    public var blockAccessListHash: Hash32? {
        get { storage.fields.blockAccessListHash }
        set { fields.blockAccessListHash = newValue }
    }

    /// The beacon chain's slot number (EIP-7843, Amsterdam). Not in devp2p's caps/eth.md yet, but in go-ethereum.
    public var slotNumber: UInt64? {
        get { storage.fields.slotNumber }
        set { fields.slotNumber = newValue }
    }

    /// A header with the roots of an empty block, all other fields zero or nil.
    public init() { self.init(Fields()) }

    init(_ fields: Fields) { storage = Storage(fields) }

    /// Keccak-256 of the header's RLP. For a BFT block, it excludes the round and the seals (`BFTExtraData`).
    ///
    /// - Complexity: encodes and hashes the header, about 5 Keccak permutations. Cache the result.
    public var hash: Hash32 {
        // As in Besu, the genesis block is hashed as it is.
        if number > 0, let bft { return hash(extraData: bft.hashed.rlp) }
        return Keccak256.hash(rlp)
    }

    /// The hash of the header with other extra data.
    func hash(extraData: [UInt8]) -> Hash32 {
        var writer = RLPWriter()
        writer.list { list in encodeFields(to: &list, extraData: extraData[...]) }
        return Keccak256.hash(writer.bytes)
    }
}

extension Header: Hashable {
    public static func == (left: Self, right: Self) -> Bool {
        left.storage === right.storage || left.fields == right.fields
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(fields) }
}
