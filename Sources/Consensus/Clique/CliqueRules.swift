public import StarlingBlocks
public import StarlingConsensusAPI
import StarlingEthCrypto
public import StarlingPrimitives
public import StarlingStorage

/// Proof of authority by EIP-225, compatible with go-ethereum and Besu. A list of signers takes turns, each signer
/// may sign at most one of any `n/2 + 1` consecutive blocks, and votes in the headers change the list.
///
/// The only state is a `CliqueSnapshot` for each block, in the column `consensus`, written together with the block.
/// Snapshots older than `snapshotWindow` are deleted, except every `snapshotInterval`th. So the snapshot of a recent
/// block costs one read, also after a restart; that of an older block costs at most `snapshotInterval` headers.
/// go-ethereum has a cache in memory instead, which would need a lock here.
public struct CliqueRules: ConsensusRules {
    /// The config of the chain.
    public let chainConfig: ChainConfig
    /// The Clique section of the config.
    public let config: CliqueConfig
    /// The scheduled transitions, by ascending block number.
    let transitions: [CliqueTransition]

    /// The maximum time by which a header's timestamp may be ahead of the clock. go-ethereum's Clique allows none.
    /// But signers send their blocks exactly at the timestamp, so a receiver whose clock is slightly slow would
    /// refuse every block.
    public static let maxClockDrift = Duration.seconds(1)
    /// The maximum delay of an out-of-turn block is this times `CliqueSnapshot.recencyLimit` (`wiggleTime` in EIP-225).
    public static let wiggle = Duration.milliseconds(500)
    /// The number of latest blocks whose snapshots are all stored.
    public static let snapshotWindow: UInt64 = 128
    /// The distance between permanently stored snapshots, in blocks. go-ethereum's `checkpointInterval` is 1024, and
    /// it caches the snapshots in between in memory. There is no cache here, so the interval must be short: a block
    /// on an old parent costs up to 127 signature recoveries, about 10 ms.
    public static let snapshotInterval: UInt64 = 128

    /// Creates the rules for a chain; nil if its config has no `clique`, or has both a terminal total difficulty and
    /// Shanghai, which indicates a move to proof of stake.
    ///
    /// Shanghai and later forks also apply to a chain that stays on Clique. go-ethereum and Besu support Clique only
    /// before Shanghai.
    public init?(chainConfig: ChainConfig) {
        guard let config = chainConfig.clique,
            chainConfig.shanghaiTime == nil || chainConfig.terminalTotalDifficulty == nil
        else { return nil }
        self.chainConfig = chainConfig
        self.config = config
        transitions = chainConfig.sections.compactMap { CliqueTransition(name: $0.key, section: $0.value) }
            .sorted { $0.block < $1.block }
    }

    public func author(of header: Header) throws(ConsensusError) -> Address {
        // The genesis block has no seal.
        header.number == 0 ? Address() : try CliqueHeader.signer(of: header)
    }

    /// Prefers the higher total difficulty, then the lower number, then a seal with a low `s`, then the lower hash.
    /// go-ethereum breaks the last tie randomly; with the hash, all nodes that have seen the same blocks agree.
    public func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool {
        if candidate.totalDifficulty != current.totalDifficulty {
            return candidate.totalDifficulty > current.totalDifficulty
        }
        if candidate.number != current.number { return candidate.number < current.number }
        // Signatures are malleable: anyone can change a block's hash by negating `s`. The high-`s` copy loses the tie.
        let isOriginal = [candidate, current].map {
            Signature($0.header.extraData.suffix(CliqueHeader.sealCount))?.hasLowS != false
        }
        return isOriginal[0] == isOriginal[1] ? candidate.hash < current.hash : isOriginal[0]
    }

    /// The block period in seconds; 0 if blocks are produced only when there are transactions.
    public var period: UInt64? { config.createsEmptyBlocks ? config.period : 0 }

    public func isInTurn(_ header: Header) -> Bool { header.difficulty == CliqueHeader.inTurnDifficulty }

    public func producers(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> BlockProducers? {
        let snapshot = try snapshot(at: head, chain: chain)
        // Each signer may sign one of `recencyLimit` consecutive blocks (EIP-225), so at least that many must be
        // running.
        return BlockProducers(
            all: snapshot.signers, next: snapshot.signers.filter(snapshot.maySign), needed: Int(snapshot.recencyLimit))
    }
}
