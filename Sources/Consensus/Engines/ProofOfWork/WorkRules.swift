public import StarlingBlocks
public import StarlingConsensusAPI
import StarlingEthCrypto
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

/// Keccak-256 proof of work, for testing fork choice. The hash of a header and its nonce must be below
/// 2^256 / difficulty.
///
/// This isn't Ethash, and it isn't secure. The difficulty adapts to `ProofOfWork`, which mines for a few milliseconds
/// per second, so anyone with a whole CPU can rewrite such a chain.
public struct WorkRules: ConsensusRules {
    /// The config of the chain.
    public let config: ChainConfig
    /// The average time between blocks.
    public let seconds: UInt64

    private static let minDifficulty: UInt256 = 1_000
    /// The difficulty changes by 1 / `changePart` for each period by which a block is early or late.
    private static let changePart: UInt64 = 16
    /// The time since the parent counts as at most this many periods.
    private static let maxPeriods: UInt64 = 4

    /// Nil if the genesis is of another consensus.
    init?(_ genesis: Genesis) {
        guard let seconds = genesis.config.sections[ProofOfWork.title]?["period"], (1...86_400).contains(seconds) else {
            return nil
        }
        (config, self.seconds) = (genesis.config, seconds)
    }

    public var period: UInt64? { seconds }

    public func author(of header: Header) -> Address { header.beneficiary }

    /// Nil for a header with less than a quarter of the head's difficulty, because those are cheap to forge.
    public func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard header.difficulty << 2 >= head.header.difficulty, Self.hasWork(header) else { return nil }
        return header.beneficiary
    }

    /// Prefers the chain with more work, then the one with the lower hash.
    public func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool {
        candidate.totalDifficulty == current.totalDifficulty
            ? candidate.hash < current.hash : candidate.totalDifficulty > current.totalDifficulty
    }

    public func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard Self.hasWork(header) else { throw .brokenRule(.work) }
        try HeaderRules.checkLink(header, parent: parent)
        guard header.difficulty == difficulty(after: parent.header, at: header.timestamp) else {
            throw .brokenRule(.workDifficulty)
        }
        try HeaderRules.checkGas(header, parent: parent.header, config: config)
        try HeaderRules.checkForkFields(header, config: config)
        try HeaderRules.checkNoWithdrawals(header)
        try HeaderRules.checkTime(header, parent: parent, period: 0, now: now)
        return VerifiedHeader(author: header.beneficiary)
    }

    /// The difficulty of the next block. It is linear in the time since the parent, so that the average time becomes the period.
    func difficulty(after parent: Header, at timestamp: UInt64) -> UInt256 {
        let elapsed = min(timestamp - min(timestamp, parent.timestamp), Self.maxPeriods * seconds)
        let step = parent.difficulty.dividedBy(UInt256(Self.changePart * seconds))?.quotient ?? .zero
        let next =
            elapsed < seconds
            ? parent.difficulty &+ step &* UInt256(seconds - elapsed)
            : parent.difficulty &- step &* UInt256(elapsed - seconds)
        return max(next, Self.minDifficulty)
    }

    // MARK: Work

    /// The input of the proof of work: the hash of the header with a zero nonce.
    static func seed(of header: Header) -> Hash32 {
        var header = header
        header.nonce = 0
        return header.hash
    }

    private static func hasWork(_ header: Header) -> Bool {
        // With a non-zero mix hash, the block hash might not cover the whole header.
        header.mixHash.isZero && header.extraData.count <= 32 && header.ommersHash == .emptyListHash
            && nonce(for: seed(of: header), difficulty: header.difficulty, from: header.nonce, attempts: 1) != nil
    }

    /// Searches for a nonce that makes the hash small enough; nil if none of those tried does.
    static func nonce(
        for seed: Hash32, difficulty: UInt256, from first: UInt64, attempts: UInt64
    ) -> UInt64? {
        guard let limit = UInt256.max.dividedBy(difficulty)?.quotient else { return nil }
        var seeded = Keccak256()
        seeded.update(seed)
        for offset in 0..<attempts {
            let nonce = first &+ offset
            var hash = seeded
            withUnsafeBytes(of: nonce.bigEndian) { hash.update($0) }
            if UInt256(bigEndian: hash.digest()) <= limit { return nonce }
        }
        return nil
    }
}

extension HeaderRule {
    /// `WorkRules`
    public static let work = HeaderRule("the proof of work must meet the difficulty target")
    /// `WorkRules`
    public static let workDifficulty = HeaderRule(
        "the difficulty must match the value computed from the parent and the block time")
}
