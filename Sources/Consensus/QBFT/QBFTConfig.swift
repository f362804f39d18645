import Chain

/// The settings of QBFT: the section `qbft` of a genesis file's config, under Besu's names.
public struct QBFTConfig: Hashable, Sendable {
    /// The time between blocks in seconds (`blockperiodseconds`).
    public var period: UInt64 = 1
    /// The time after which a block without transactions is proposed, in seconds (`emptyblockperiodseconds` in GoQuorum; Besu has an x
    /// in front). It has no effect if it is shorter than `period`.
    public var emptyPeriod: UInt64 = 0
    /// How long round 0 may take, in seconds (`requesttimeoutseconds`). The timeout doubles with each round that times out.
    public var requestTimeout: UInt64 = 1
    /// The number of blocks after which votes about validators expire (`epochlength`; `epoch` in GoQuorum).
    public var epoch: UInt64 = 30_000

    /// The longest that a round may take, unless `requestTimeout` is longer. Besu has no limit: there, a network that has
    /// stood still for an hour may need another one to go on.
    static let maxTimeout: UInt64 = 60

    /// How long a round may take, in seconds, from when a quorum has entered it.
    func timeout(afterFailures failures: UInt64) -> UInt64 {
        min(requestTimeout << min(failures, 16), max(requestTimeout, Self.maxTimeout))
    }

    /// The section's name, which is also that of the consensus.
    static let title = "qbft"

    /// The settings of a chain; nil if it has another consensus, or rules that this implementation lacks (`obstacle`).
    init?(_ config: ChainConfig) {
        guard let section = config.section(Self.title), Self.obstacle(in: config) == nil else { return nil }
        epoch = section["epochlength"] ?? section["epoch"] ?? epoch
        guard readTimes(from: section) else { return nil }
    }

    /// Takes the periods and the timeout that a section has, and returns whether they are in range.
    mutating func readTimes(from section: ConfigSection) -> Bool {
        period = section["blockperiodseconds"] ?? period
        emptyPeriod = section["xemptyblockperiodseconds"] ?? section["emptyblockperiodseconds"] ?? emptyPeriod
        requestTimeout = max(1, section["requesttimeoutseconds"] ?? requestTimeout)
        return period > 0 && period <= UInt64(UInt32.max) && requestTimeout <= UInt64(UInt32.max)
    }

    /// Why a chain can't be followed although its config names QBFT; nil if it can.
    static func obstacle(in config: ChainConfig) -> String? {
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
