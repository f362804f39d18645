import StarlingBlocks
import StarlingPrimitives

extension GenesisFile {
    /// The maximum chain id: above it the `v` of a legacy transaction (EIP-155) needs more than 64 bits.
    public static let maxChainID: UInt64 = (1 << 63) - 19

    static func parseConfig(
        _ field: GenesisField, notes: inout [String]
    ) throws(GenesisFileError) -> ChainConfig {
        let chainID = try field.member("chainId")
        var config = ChainConfig(chainID: try chainID.uint64())
        guard (1...maxChainID).contains(config.chainID) else {
            throw chainID.invalid("a number from 1 to \(maxChainID)")
        }
        for fork in ChainConfig.blockForks + ChainConfig.timeForks {
            config[keyPath: fork.path] = try field.member(fork.key).optional { (at) throws(GenesisFileError) in
                try at.uint64()
            }
        }
        // As in Besu, `eip158Block` also enables EIP-155 (see `isBesu`).
        config.eip155Block = config.eip155Block ?? config.eip158Block
        try parsePetersburg(field, into: &config)
        try checkCodeSizeFork(field, config)
        try parseOthers(field, into: &config)
        try parseBlobSchedule(try field.member("blobSchedule"), into: &config)
        try checkSettings(field, notes: &notes)
        config.sections = try sections(field)
        notes += GenesisTransitions.notes(on: config) + UnsupportedForks.notes(on: config)
        return config
    }

    /// Reads `constantinopleFixBlock`, Besu's other name for Petersburg.
    private static func parsePetersburg(
        _ field: GenesisField, into config: inout ChainConfig
    ) throws(GenesisFileError) {
        let other = try field.member("constantinopleFixBlock")
        guard other.isPresent else { return }
        let at = try other.uint64()
        guard config.petersburgBlock ?? at == at else {
            throw other.invalid("the same as config.petersburgBlock, which is the same fork")
        }
        config.petersburgBlock = at
    }

    /// Checks `eip170Block`, go-ethereum's own key for the code size limit, which is a part of Spurious Dragon.
    private static func checkCodeSizeFork(_ field: GenesisField, _ config: ChainConfig) throws(GenesisFileError) {
        let limit = try field.member("eip170Block")
        guard limit.isPresent, try limit.uint64() != config.eip158Block else { return }
        throw limit.invalid("the same as config.eip158Block, or absent; Starling activates both together")
    }

    private static func parseOthers(_ field: GenesisField, into config: inout ChainConfig) throws(GenesisFileError) {
        func flag(_ name: String) throws(GenesisFileError) -> Bool {
            try field.member(name).optional { (flag) throws(GenesisFileError) in try flag.bool() } ?? false
        }
        func address(_ name: String) throws(GenesisFileError) -> Address? {
            try field.member(name).optional { (address) throws(GenesisFileError) in try address.fixedBytes() }
        }
        config.daoForkSupport = try flag("daoForkSupport")
        config.zeroBaseFee = try flag("zeroBaseFee")
        config.fixedBaseFee = try flag("fixedBaseFee")
        config.depositContractAddress = try address("depositContractAddress")
        config.withdrawalRequestContractAddress = try address("withdrawalRequestContractAddress")
        config.consolidationRequestContractAddress = try address("consolidationRequestContractAddress")
        config.terminalTotalDifficulty =
            try field.member("terminalTotalDifficulty").optional { (total) throws(GenesisFileError) in
                try total.uint256()
            }
        config.amsterdamDraftUntil =
            try field.member("amsterdamDraftUntil").optional { (time) throws(GenesisFileError) in try time.uint64() }
        config.contractSizeLimit =
            try field.member("contractSizeLimit").optional { (limit) throws(GenesisFileError) in
                try limit.uint64(in: 1...UInt64(Int32.max), "a number of bytes, from 1 to 2^31 - 1")
            }
        // `fixeddifficulty` is Besu's newer name for the `ethash` section.
        for section in [try field.member("ethash"), try field.member("fixeddifficulty")] where section.isPresent {
            config.isEthash = true
            let difficulty = try section.member("fixeddifficulty")
            if difficulty.isPresent { config.fixedDifficulty = try difficulty.uint64() }
        }
        config.clique = try field.member("clique").optional(parseClique)
    }

    private static func parseBlobSchedule(
        _ schedule: GenesisField, into config: inout ChainConfig
    ) throws(GenesisFileError) {
        guard schedule.isPresent else { return }
        for (name, entry) in try schedule.members() where entry.isPresent && !GenesisField.isComment(name) {
            config.blobSchedule[name] = BlobParameters(
                target: try entry.member("target").uint64(), max: try entry.member("max").uint64(),
                baseFeeUpdateFraction: try entry.member("baseFeeUpdateFraction").uint64())
        }
    }

    /// Forks that a config may omit although later ones are set (go-ethereum's `CheckConfigForkOrder`).
    static let optionalForks: Set<String> = [
        "daoForkBlock", "muirGlacierBlock", "arrowGlacierBlock", "grayGlacierBlock", "mergeNetsplitBlock", "bpo1Time",
        "bpo2Time", "bpo3Time", "bpo4Time", "bpo5Time", "amsterdamTime", "bogotaTime", "ubtTime",
    ]

    /// Checks that the forks are scheduled in order.
    static func checkForkOrder(_ config: ChainConfig, _ field: GenesisField) throws(GenesisFileError) {
        guard let (fork, earlier) = misplacedFork(config) else { return }
        throw .forkOrder(at: try field.member(fork.key).position, fork: fork.key, mustFollow: earlier.key)
    }

    /// Returns the first fork that is scheduled before its predecessor or without it, and that predecessor; nil if all
    /// are in order.
    static func misplacedFork(
        _ config: ChainConfig
    ) -> (fork: ChainConfig.ForkField, mustFollow: ChainConfig.ForkField)? {
        for forks in [ChainConfig.blockForks, ChainConfig.timeForks] {
            var last: (fork: ChainConfig.ForkField, at: UInt64?)?
            for fork in forks {
                let at = config[keyPath: fork.path]
                if let at, let last, last.at.map({ $0 > at }) ?? true { return (fork, last.fork) }
                if at != nil || !optionalForks.contains(fork.key) { last = (fork, at) }
            }
        }
        return nil
    }
}
