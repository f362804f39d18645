public import Primitives

/// The chain's id, forks and engine: `config` of go-ethereum's genesis.json, under the same names.
///
/// Each property of a fork is the block number, or the time in seconds since the Unix epoch, from which its rules
/// apply; nil means never.
public struct ChainConfig: Hashable, Sendable {
    /// The chain id that transactions are signed for (EIP-155).
    public var chainID: UInt64
    /// Homestead (EIP-606).
    public var homesteadBlock: UInt64?
    /// The DAO fork (EIP-779).
    public var daoForkBlock: UInt64?
    /// Whether the chain follows the DAO fork (EIP-779).
    public var daoForkSupport = false
    /// Tangerine Whistle (EIP-608).
    public var eip150Block: UInt64?
    /// Replay protection (EIP-155), part of Spurious Dragon.
    public var eip155Block: UInt64?
    /// State clearing (EIP-158), part of Spurious Dragon (EIP-607).
    public var eip158Block: UInt64?
    /// Byzantium (EIP-609).
    public var byzantiumBlock: UInt64?
    /// Constantinople (EIP-1013).
    public var constantinopleBlock: UInt64?
    /// Petersburg (EIP-1716).
    public var petersburgBlock: UInt64?
    /// Istanbul (EIP-1679).
    public var istanbulBlock: UInt64?
    /// Muir Glacier (EIP-2387).
    public var muirGlacierBlock: UInt64?
    /// Berlin.
    public var berlinBlock: UInt64?
    /// London, with the base fee (EIP-1559).
    public var londonBlock: UInt64?
    /// Arrow Glacier (EIP-4345).
    public var arrowGlacierBlock: UInt64?
    /// Gray Glacier (EIP-5133).
    public var grayGlacierBlock: UInt64?
    /// The fork id of the merge, without rules of its own (EIP-3675).
    public var mergeNetsplitBlock: UInt64?
    /// Shanghai, with withdrawals (EIP-4895).
    public var shanghaiTime: UInt64?
    /// Cancun, with blobs (EIP-4844).
    public var cancunTime: UInt64?
    /// Prague.
    public var pragueTime: UInt64?
    /// Osaka.
    public var osakaTime: UInt64?
    /// Blob parameter only fork 1 (EIP-7892).
    public var bpo1Time: UInt64?
    /// Blob parameter only fork 2 (EIP-7892).
    public var bpo2Time: UInt64?
    /// Blob parameter only fork 3 (EIP-7892).
    public var bpo3Time: UInt64?
    /// Blob parameter only fork 4 (EIP-7892).
    public var bpo4Time: UInt64?
    /// Blob parameter only fork 5 (EIP-7892).
    public var bpo5Time: UInt64?
    /// Amsterdam.
    public var amsterdamTime: UInt64?
    /// Bogota.
    public var bogotaTime: UInt64?
    /// The unified binary trie.
    public var ubtTime: UInt64?
    /// The total difficulty at which proof of work ends (EIP-3675); nil for a chain without proof of work.
    public var terminalTotalDifficulty: UInt256?
    /// The deposit contract, whose logs are execution requests (EIP-6110).
    public var depositContractAddress: Address?
    /// The contract that takes requests for withdrawals (EIP-7002); nil for the EIP's.
    public var withdrawalRequestContractAddress: Address?
    /// The contract that takes requests to merge validators (EIP-7251); nil for the EIP's.
    public var consolidationRequestContractAddress: Address?
    /// Whether the base fee is 0 in each new block, in place of EIP-1559's (Besu).
    public var zeroBaseFee = false
    /// Whether each new block has its parent's base fee, in place of EIP-1559's (Besu).
    public var fixedBaseFee = false
    /// The maximum size of a contract's code in bytes; nil for EIP-170's. It is applied by the executor of contracts (Besu).
    public var contractSizeLimit: UInt64?
    /// The maximum size of a transaction's init code in bytes; nil for EIP-3860's. Only development chains set it: a genesis file's
    /// `contractSizeLimit` leaves this consensus rule unchanged.
    package var initCodeSizeLimit: Int?
    /// Blob parameters by the name of the fork that sets them (EIP-7840).
    public var blobSchedule: [String: BlobParameters] = [:]
    /// Whether the config has the key `ethash`: proof of work.
    public var isEthash = false
    /// The difficulty of all blocks with proof of work, in place of the one that follows the time (Besu).
    package var fixedDifficulty: UInt64?
    /// The settings of Clique; nil for another engine.
    public var clique: CliqueConfig?
    /// The sections of the config that aren't named here, by name as written: the settings of other consensus.
    public var sections: [String: ConfigSection] = [:]
    /// The time from which those forks by number apply that have none: that of the first fork by time (Besu). Nil if they
    /// never apply.
    package var unnumberedForksTime: UInt64?
    /// The base fee of the first London block in wei, if that isn't the genesis block (Besu); nil for EIP-1559's.
    package var initialBaseFee: UInt256?

    /// A config without forks.
    public init(chainID: UInt64) { self.chainID = chainID }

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
