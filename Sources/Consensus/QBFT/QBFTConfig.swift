import StarlingBlocks

/// The settings of QBFT: the section `qbft` of a genesis file's config, under Besu's names.
public struct QBFTConfig: Hashable, Sendable {
    /// The time between blocks in seconds (`blockperiodseconds`).
    public var period: UInt64 = 1
    /// The time in seconds after which an empty block is proposed (`emptyblockperiodseconds` in GoQuorum,
    /// `xemptyblockperiodseconds` in Besu). It has no effect if it is shorter than `period`.
    public var emptyPeriod: UInt64 = 0
    /// The timeout of round 0 in seconds (`requesttimeoutseconds`). It doubles with each round that times out.
    public var requestTimeout: UInt64 = 1
    /// The number of blocks after which validator set votes expire (`epochlength`; `epoch` in GoQuorum).
    public var epoch: UInt64 = 30_000

    /// The maximum round timeout, unless `requestTimeout` is longer. Besu has no limit, so a network that has stalled
    /// for an hour may need another hour to recover.
    static let maxTimeout: UInt64 = 60

    /// Returns the round timeout in seconds, counted from when a quorum has entered the round.
    func timeout(afterFailures failures: UInt64) -> UInt64 {
        min(requestTimeout << min(failures, 16), max(requestTimeout, Self.maxTimeout))
    }

    /// The section's name, which is also that of the consensus.
    static let title = "qbft"

    /// Reads a chain's settings. Fails if it has another consensus, or unsupported features (`unsupportedReason`).
    init?(_ config: ChainConfig) {
        guard let section = config.section(Self.title), Self.unsupportedReason(in: config) == nil else { return nil }
        epoch = section["epochlength"] ?? section["epoch"] ?? epoch
        guard readTimes(from: section) else { return nil }
    }

    /// Reads the periods and the timeout that a section sets, and returns whether they are in range.
    mutating func readTimes(from section: ConfigSection) -> Bool {
        period = section["blockperiodseconds"] ?? period
        emptyPeriod = section["xemptyblockperiodseconds"] ?? section["emptyblockperiodseconds"] ?? emptyPeriod
        requestTimeout = max(1, section["requesttimeoutseconds"] ?? requestTimeout)
        return period > 0 && period <= UInt64(UInt32.max) && requestTimeout <= UInt64(UInt32.max)
    }

    /// Returns why a QBFT chain's config isn't supported; nil if it is.
    static func unsupportedReason(in config: ChainConfig) -> String? {
        guard let section = config.section(title) else { return nil }
        let texts = section.others.map { (key: $0.key.lowercased(), value: $0.value) }
        func has(_ key: String) -> Bool { (section[key] ?? 0) != 0 || texts.contains { $0.key == key } }
        if has("validatorcontractaddress") {
            return "it uses contract-based validator selection, which isn't supported"
        }
        if has("startblock") { return "it migrates from another consensus (startBlock)" }
        if has("miningbeneficiary") || has("blockreward") { return "it has a block reward or a mining beneficiary" }
        if has("xblockperiodmilliseconds") || has("blockperiodmilliseconds") {
            return "its block period isn't a whole number of seconds"
        }
        let transitions = config.section("transitions")?.others.first { $0.key.lowercased() == title }?.value
        return transitions.map { $0 == "[]" } ?? true ? nil : "its transitions weren't parsed from a genesis file"
    }
}
