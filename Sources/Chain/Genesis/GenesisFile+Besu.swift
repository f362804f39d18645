import StarlingBlocks
import StarlingPrimitives

// Genesis files as Besu reads them (GenesisConfig.java, ProtocolScheduleBuilder.java). They usually name the newest fork only.
extension GenesisFile {
    /// The members of a config that only Besu knows.
    private static let besuMembers = [
        "qbft", "ibft2", "fixeddifficulty", "zeroBaseFee", "fixedBaseFee", "contractSizeLimit", "evmStackSize",
        "ecCurve", "constantinopleFixBlock", "discovery", "checkpoint",
    ]

    /// Whether a config is in Besu's dialect: it has a Besu-only key, or a fork schedule that go-ethereum would refuse.
    static func isBesu(_ config: GenesisField) throws(GenesisFileError) -> Bool {
        for name in besuMembers where try config.member(name).isPresent { return true }
        for (section, names) in [("clique", besuCliqueMembers), ("ethash", ["fixeddifficulty"])] {
            let section = try config.member(section)
            guard section.isObject else { continue }
            for name in names where try section.member(name).isPresent { return true }
        }
        // Besu enables both parts of Spurious Dragon with `eip158Block`.
        if try config.member("eip158Block").isPresent, try !config.member("eip155Block").isPresent { return true }
        guard try !config.member("londonBlock").isPresent else { return false }
        for fork in ChainConfig.timeForks where try config.member(fork.key).isPresent { return true }
        return false
    }

    /// Fills in what Besu's files leave implicit: a fork implies all earlier ones, and the blob schedule is mainnet's.
    static func completeBesu(_ genesis: inout Genesis) {
        let (london, timestamp) = (genesis.config.londonBlock, genesis.timestamp)
        var next = addForks(before: nil, ChainConfig.timeForks, to: &genesis.config)
        let firstTime = next
        // Unset block-number forks activate at genesis if a timestamp fork does, and otherwise with the first such
        // fork.
        next = next.flatMap { $0 <= timestamp ? 0 : nil }
        _ = addForks(before: next, ChainConfig.blockForks, to: &genesis.config)
        if genesis.config.londonBlock == nil { genesis.config.unnumberedForksTime = firstTime }
        // Besu gives the genesis block a default base fee only if the file itself sets `londonBlock` to 0.
        genesis.lacksBaseFee = london != 0 && genesis.config.londonBlock == 0
        if let london, london > 0 { genesis.config.initialBaseFee = genesis.baseFeePerGas }
        for (name, at, parameters) in [
            ("cancun", genesis.config.cancunTime, BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)),
            ("prague", genesis.config.pragueTime, BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)),
        ] where at != nil && genesis.config.blobSchedule[name] == nil {
            genesis.config.blobSchedule[name] = parameters
        }
    }

    /// Refuses a fixed base fee with Cancun, because Besu's headers then lack the blob gas fields and all later ones.
    static func checkFixedBaseFee(_ config: ChainConfig, _ field: GenesisField) throws(GenesisFileError) {
        guard config.fixedBaseFee, !config.zeroBaseFee, config.cancunTime != nil else { return }
        throw try field.member("fixedBaseFee").invalid(
            "false or absent when Cancun is enabled; use config.zeroBaseFee, or omit both")
    }

    /// Activates each unset fork together with the next one that is set. Optional forks stay unset.
    ///
    /// - Parameter next: the activation of the fork that follows `forks`; nil if there is none.
    /// - Returns: the activation of the earliest fork.
    private static func addForks(
        before next: UInt64?, _ forks: [ChainConfig.ForkField], to config: inout ChainConfig
    ) -> UInt64? {
        var next = next
        for fork in forks.reversed() where fork.key != "daoForkBlock" {
            if let at = config[keyPath: fork.path] {
                next = at
            } else if !optionalForks.contains(fork.key) {
                config[keyPath: fork.path] = next
            }
        }
        return next
    }

    // MARK: QBFT

    /// Checks the genesis of a QBFT chain: its settings, and the format of its mix hash and extra data.
    static func checkQBFT(_ genesis: Genesis, _ document: GenesisField) throws(GenesisFileError) {
        let section = try document.member("config").member("qbft")
        guard section.isPresent else { return }
        try checkQBFTSettings(section, hasOsaka: genesis.config.osakaTime != nil)
        guard genesis.mixHash == .bftMixHash else {
            throw try document.member("mixHash").invalid("\(Hash32.bftMixHash) when config.qbft is set")
        }
        guard let extra = genesis.header(stateRoot: .zero).bft else {
            throw try document.member("extraData").invalid(
                "the RLP of [32 vanity bytes, the validator list, an empty list, 0, an empty list] when config.qbft is set"
            )
        }
        guard Set(extra.validators).count == extra.validators.count else {
            throw try document.member("extraData").invalid("a list without duplicate validators")
        }
    }

    /// Refuses values that `QBFTConfig` can't read or doesn't know. Other unsupported settings are left to
    /// `QBFTConfig`, so that the hash of such a genesis can still be computed.
    private static func checkQBFTSettings(_ section: GenesisField, hasOsaka: Bool) throws(GenesisFileError) {
        let seconds: ClosedRange<UInt64> = 0...UInt64(UInt32.max)
        for name in [
            "blockperiodseconds", "emptyblockperiodseconds", "xemptyblockperiodseconds", "requesttimeoutseconds",
        ] {
            _ = try section.member(name).optional { (value) throws(GenesisFileError) in
                try value.uint64(
                    in: name == "blockperiodseconds" ? 1...seconds.upperBound : seconds, "a whole number of seconds")
            }
        }
        for name in ["epochlength", "epoch"] {
            _ = try section.member(name).optional { (value) throws(GenesisFileError) in try value.uint64() }
        }
        let limit = try section.member("pertxgaslimit")
        // From Osaka on, 0 isn't the default: it would disable the per-transaction gas cap.
        guard !limit.isPresent || limit.isOff && !hasOsaka else {
            throw limit.invalid("absent; Starling supports only the per-transaction gas limit of the active fork")
        }
        for (name, expected) in [
            ("policy", "0 or absent; Starling supports only round-robin proposer selection"),
            ("ceil2Nby3Block", "0 or absent; Starling always requires a quorum of two thirds of the validators"),
            ("testQBFTBlock", "0 or absent; Starling doesn't support migrating from another consensus"),
            ("transitions", "absent; move it to config.transitions"),
            ("beneficiaryMode", "absent; Starling always pays fees to the block's proposer"),
        ] {
            let value = try section.member(name)
            if value.isPresent, !value.isOff { throw value.invalid(expected) }
        }
    }
}
