public import StarlingPrimitives

/// The chain's id, forks and engine: `config` of go-ethereum's genesis.json, under the same names.
///
/// Each property of a fork is the block number, or the time in seconds since the Unix epoch, from which its rules
/// apply; nil means never.
public struct ChainConfig: Hashable, Sendable {
    private struct Fields: Hashable {
        var chainID: UInt64
        var homesteadBlock: UInt64?
        var daoForkBlock: UInt64?
        var daoForkSupport: Bool = false
        var eip150Block: UInt64?
        var eip155Block: UInt64?
        var eip158Block: UInt64?
        var byzantiumBlock: UInt64?
        var constantinopleBlock: UInt64?
        var petersburgBlock: UInt64?
        var istanbulBlock: UInt64?
        var muirGlacierBlock: UInt64?
        var berlinBlock: UInt64?
        var londonBlock: UInt64?
        var arrowGlacierBlock: UInt64?
        var grayGlacierBlock: UInt64?
        var mergeNetsplitBlock: UInt64?
        var shanghaiTime: UInt64?
        var cancunTime: UInt64?
        var pragueTime: UInt64?
        var osakaTime: UInt64?
        var bpo1Time: UInt64?
        var bpo2Time: UInt64?
        var bpo3Time: UInt64?
        var bpo4Time: UInt64?
        var bpo5Time: UInt64?
        var amsterdamTime: UInt64?
        var amsterdamDraftUntil: UInt64?
        var bogotaTime: UInt64?
        var ubtTime: UInt64?
        var terminalTotalDifficulty: UInt256?
        var depositContractAddress: Address?
        var withdrawalRequestContractAddress: Address?
        var consolidationRequestContractAddress: Address?
        var zeroBaseFee: Bool = false
        var fixedBaseFee: Bool = false
        var contractSizeLimit: UInt64?
        var initCodeSizeLimit: Int?
        var blobSchedule: [String: BlobParameters] = [:]
        var isEthash: Bool = false
        var fixedDifficulty: UInt64?
        var clique: CliqueConfig?
        var sections: [String: ConfigSection] = [:]
        var unnumberedForksTime: UInt64?
        var initialBaseFee: UInt256?
    }

    /// Stored indirectly, because most jobs carry a copy of the config.
    @Indirect private var fields: Fields

    /// The chain id that transactions are signed for (EIP-155).
    public var chainID: UInt64 {
        get { fields.chainID }
        set { fields.chainID = newValue }
    }
    /// Homestead (EIP-606).
    public var homesteadBlock: UInt64? {
        get { fields.homesteadBlock }
        set { fields.homesteadBlock = newValue }
    }
    /// The DAO fork (EIP-779).
    public var daoForkBlock: UInt64? {
        get { fields.daoForkBlock }
        set { fields.daoForkBlock = newValue }
    }
    /// Whether the chain follows the DAO fork (EIP-779).
    public var daoForkSupport: Bool {
        get { fields.daoForkSupport }
        set { fields.daoForkSupport = newValue }
    }
    /// Tangerine Whistle (EIP-608).
    public var eip150Block: UInt64? {
        get { fields.eip150Block }
        set { fields.eip150Block = newValue }
    }
    /// Replay protection (EIP-155), part of Spurious Dragon.
    public var eip155Block: UInt64? {
        get { fields.eip155Block }
        set { fields.eip155Block = newValue }
    }
    /// State clearing (EIP-158), part of Spurious Dragon (EIP-607).
    public var eip158Block: UInt64? {
        get { fields.eip158Block }
        set { fields.eip158Block = newValue }
    }
    /// Byzantium (EIP-609).
    public var byzantiumBlock: UInt64? {
        get { fields.byzantiumBlock }
        set { fields.byzantiumBlock = newValue }
    }
    /// Constantinople (EIP-1013).
    public var constantinopleBlock: UInt64? {
        get { fields.constantinopleBlock }
        set { fields.constantinopleBlock = newValue }
    }
    /// Petersburg (EIP-1716).
    public var petersburgBlock: UInt64? {
        get { fields.petersburgBlock }
        set { fields.petersburgBlock = newValue }
    }
    /// Istanbul (EIP-1679).
    public var istanbulBlock: UInt64? {
        get { fields.istanbulBlock }
        set { fields.istanbulBlock = newValue }
    }
    /// Muir Glacier (EIP-2387).
    public var muirGlacierBlock: UInt64? {
        get { fields.muirGlacierBlock }
        set { fields.muirGlacierBlock = newValue }
    }
    /// Berlin.
    public var berlinBlock: UInt64? {
        get { fields.berlinBlock }
        set { fields.berlinBlock = newValue }
    }
    /// London, with the base fee (EIP-1559).
    public var londonBlock: UInt64? {
        get { fields.londonBlock }
        set { fields.londonBlock = newValue }
    }
    /// Arrow Glacier (EIP-4345).
    public var arrowGlacierBlock: UInt64? {
        get { fields.arrowGlacierBlock }
        set { fields.arrowGlacierBlock = newValue }
    }
    /// Gray Glacier (EIP-5133).
    public var grayGlacierBlock: UInt64? {
        get { fields.grayGlacierBlock }
        set { fields.grayGlacierBlock = newValue }
    }
    /// The merge's netsplit block, which changes only the fork id (EIP-3675).
    public var mergeNetsplitBlock: UInt64? {
        get { fields.mergeNetsplitBlock }
        set { fields.mergeNetsplitBlock = newValue }
    }
    /// Shanghai, with withdrawals (EIP-4895).
    public var shanghaiTime: UInt64? {
        get { fields.shanghaiTime }
        set { fields.shanghaiTime = newValue }
    }
    /// Cancun, with blobs (EIP-4844).
    public var cancunTime: UInt64? {
        get { fields.cancunTime }
        set { fields.cancunTime = newValue }
    }
    /// Prague.
    public var pragueTime: UInt64? {
        get { fields.pragueTime }
        set { fields.pragueTime = newValue }
    }
    /// Osaka.
    public var osakaTime: UInt64? {
        get { fields.osakaTime }
        set { fields.osakaTime = newValue }
    }
    /// Blob parameter only fork 1 (EIP-7892).
    public var bpo1Time: UInt64? {
        get { fields.bpo1Time }
        set { fields.bpo1Time = newValue }
    }
    /// Blob parameter only fork 2 (EIP-7892).
    public var bpo2Time: UInt64? {
        get { fields.bpo2Time }
        set { fields.bpo2Time = newValue }
    }
    /// Blob parameter only fork 3 (EIP-7892).
    public var bpo3Time: UInt64? {
        get { fields.bpo3Time }
        set { fields.bpo3Time = newValue }
    }
    /// Blob parameter only fork 4 (EIP-7892).
    public var bpo4Time: UInt64? {
        get { fields.bpo4Time }
        set { fields.bpo4Time = newValue }
    }
    /// Blob parameter only fork 5 (EIP-7892).
    public var bpo5Time: UInt64? {
        get { fields.bpo5Time }
        set { fields.bpo5Time = newValue }
    }
    /// Amsterdam.
    public var amsterdamTime: UInt64? {
        get { fields.amsterdamTime }
        set { fields.amsterdamTime = newValue }
    }
    /// Amsterdam blocks before this time follow the draft of August 2026. It isn't part of the fork id.
    package var amsterdamDraftUntil: UInt64? {
        get { fields.amsterdamDraftUntil }
        set { fields.amsterdamDraftUntil = newValue }
    }
    /// Bogota.
    public var bogotaTime: UInt64? {
        get { fields.bogotaTime }
        set { fields.bogotaTime = newValue }
    }
    /// The unified binary trie.
    public var ubtTime: UInt64? {
        get { fields.ubtTime }
        set { fields.ubtTime = newValue }
    }
    /// The total difficulty at which proof of work ends (EIP-3675); nil for a chain without proof of work.
    public var terminalTotalDifficulty: UInt256? {
        get { fields.terminalTotalDifficulty }
        set { fields.terminalTotalDifficulty = newValue }
    }
    /// The deposit contract, whose logs are execution requests (EIP-6110).
    public var depositContractAddress: Address? {
        get { fields.depositContractAddress }
        set { fields.depositContractAddress = newValue }
    }
    /// The withdrawal request contract (EIP-7002); nil for the EIP's address.
    public var withdrawalRequestContractAddress: Address? {
        get { fields.withdrawalRequestContractAddress }
        set { fields.withdrawalRequestContractAddress = newValue }
    }
    /// The consolidation request contract (EIP-7251); nil for the EIP's address.
    public var consolidationRequestContractAddress: Address? {
        get { fields.consolidationRequestContractAddress }
        set { fields.consolidationRequestContractAddress = newValue }
    }
    /// Whether the base fee is 0 in each new block, in place of EIP-1559's (Besu).
    public var zeroBaseFee: Bool {
        get { fields.zeroBaseFee }
        set { fields.zeroBaseFee = newValue }
    }
    /// Whether each new block has its parent's base fee, in place of EIP-1559's (Besu).
    public var fixedBaseFee: Bool {
        get { fields.fixedBaseFee }
        set { fields.fixedBaseFee = newValue }
    }
    /// The maximum size of a contract's code in bytes (Besu); nil for EIP-170's limit. The contract executor enforces
    /// it.
    public var contractSizeLimit: UInt64? {
        get { fields.contractSizeLimit }
        set { fields.contractSizeLimit = newValue }
    }
    /// The maximum size of a transaction's init code in bytes; nil for EIP-3860's. Only development chains set it: a genesis file's
    /// `contractSizeLimit` leaves this consensus rule unchanged.
    package var initCodeSizeLimit: Int? {
        get { fields.initCodeSizeLimit }
        set { fields.initCodeSizeLimit = newValue }
    }
    /// Blob parameters by the name of the fork that sets them (EIP-7840).
    public var blobSchedule: [String: BlobParameters] {
        get { fields.blobSchedule }
        set { fields.blobSchedule = newValue }
    }
    /// Whether the config has the key `ethash`: proof of work.
    public var isEthash: Bool {
        get { fields.isEthash }
        set { fields.isEthash = newValue }
    }
    /// A constant proof-of-work difficulty, which disables the difficulty adjustment (Besu).
    package var fixedDifficulty: UInt64? {
        get { fields.fixedDifficulty }
        set { fields.fixedDifficulty = newValue }
    }
    /// The settings of Clique; nil for another engine.
    public var clique: CliqueConfig? {
        get { fields.clique }
        set { fields.clique = newValue }
    }
    /// The config's other sections, by name as written. They are the settings of other consensus engines.
    ///
    /// A transition of Clique or QBFT is a section too: `qbft@100` has the settings that change at block 100.
    public var sections: [String: ConfigSection] {
        get { fields.sections }
        set { fields.sections = newValue }
    }
    /// The time at which unset block-number forks activate, which is that of the first timestamp fork (Besu). Nil if
    /// they never activate.
    package var unnumberedForksTime: UInt64? {
        get { fields.unnumberedForksTime }
        set { fields.unnumberedForksTime = newValue }
    }
    /// The base fee of the first London block in wei, if that isn't the genesis block (Besu); nil for EIP-1559's.
    package var initialBaseFee: UInt256? {
        get { fields.initialBaseFee }
        set { fields.initialBaseFee = newValue }
    }

    /// A config without forks.
    public init(chainID: UInt64) { fields = Fields(chainID: chainID) }

    /// The section with a name, whose case is ignored; nil if there is none.
    public func section(_ name: String) -> ConfigSection? {
        sections[name] ?? sections.first { $0.key.lowercased() == name.lowercased() }?.value
    }
}

/// Clique's settings (EIP-225).
public struct CliqueConfig: Hashable, Sendable {
    /// The minimum time between blocks in seconds; 0 seals blocks only when there are transactions.
    public var period: UInt64
    /// The number of blocks from one checkpoint to the next.
    public var epoch: UInt64
    /// Whether blocks without transactions are allowed (Besu's `createemptyblocks`).
    public var createsEmptyBlocks = true

    public init(period: UInt64, epoch: UInt64 = 30_000) {
        self.period = period
        self.epoch = epoch
    }
}

/// The limits on blobs per block (EIP-7840).
public struct BlobParameters: Hashable, Sendable {
    /// The number of blobs per block at which the blob base fee stays the same.
    public var target: UInt64
    /// The maximum number of blobs per block.
    public var max: UInt64
    /// The divisor in the exponent of the blob base fee (EIP-4844).
    public var baseFeeUpdateFraction: UInt64

    public init(target: UInt64, max: UInt64, baseFeeUpdateFraction: UInt64) {
        self.target = target
        self.max = max
        self.baseFeeUpdateFraction = baseFeeUpdateFraction
    }
}
