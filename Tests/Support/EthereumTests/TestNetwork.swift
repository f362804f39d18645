package import StarlingBlocks
import StarlingPrimitives

/// The chains that the tests name: a fork from the first block on, or the change from one fork to the next.
package enum TestNetwork {
    private typealias Setting = @Sendable (inout ChainConfig, UInt64) -> Void

    /// In chronological order; those with the same rules for what is executed beside each other.
    private static let forks: [(names: [String], activate: Setting)] = [
        (["Frontier"], { _, _ in }),
        (["Homestead"], { $0.homesteadBlock = $1 }),
        (["Dao"], { ($0.daoForkBlock, $0.daoForkSupport) = ($1, true) }),
        (["EIP150", "TangerineWhistle"], { $0.eip150Block = $1 }),
        (["EIP158", "SpuriousDragon"], { ($0.eip155Block, $0.eip158Block) = ($1, $1) }),
        (["Byzantium"], { $0.byzantiumBlock = $1 }),
        (["Constantinople"], { ($0.constantinopleBlock, $0.petersburgBlock) = ($1, .max) }),
        (["ConstantinopleFix", "Petersburg"], { ($0.constantinopleBlock, $0.petersburgBlock) = ($1, $1) }),
        (["Istanbul"], { $0.istanbulBlock = $1 }),
        (["MuirGlacier"], { $0.muirGlacierBlock = $1 }),
        (["Berlin"], { $0.berlinBlock = $1 }),
        (["London"], { $0.londonBlock = $1 }),
        (["ArrowGlacier"], { $0.arrowGlacierBlock = $1 }),
        (["GrayGlacier"], { $0.grayGlacierBlock = $1 }),
        (["Paris", "Merge"], { config, _ in config.terminalTotalDifficulty = .zero }),
        (["Shanghai"], { $0.shanghaiTime = $1 }),
        (["Cancun"], { $0.cancunTime = $1 }),
        (["Prague"], { $0.pragueTime = $1 }),
        (["Osaka"], { $0.osakaTime = $1 }),
        (["BPO1"], { $0.bpo1Time = $1 }),
        (["BPO2"], { $0.bpo2Time = $1 }),
        (["Amsterdam"], { $0.amsterdamTime = $1 }),
    ]

    /// The config of a network, such as `London` or `BerlinToLondonAt5`; nil if its rules aren't known here.
    package static func config(_ name: String) -> ChainConfig? {
        guard let change = name.firstRange(of: "To"), let at = name.firstRange(of: "At") else {
            return config(upTo: name, at: 0)
        }
        let (before, after) = (name[..<change.lowerBound], name[change.upperBound..<at.lowerBound])
        let moment = name[at.upperBound...]
        if moment.hasPrefix("Diff") {
            var config = config(upTo: String(before), at: 0)
            config?.terminalTotalDifficulty = UInt256("0x" + moment.dropFirst(4))
            return config
        }
        let number =
            moment.hasPrefix("Time") ? UInt64(moment.dropFirst(4).dropLast()).map { $0 * 1_000 } : UInt64(moment)
        guard let number, let first = index(String(before)), let second = index(String(after)) else { return nil }
        guard var config = config(upTo: String(before), at: 0) else { return nil }
        // The DAO fork is a fork of its own, and only in tests about it.
        for fork in forks[(first + 1)...second] where second == first + 1 || fork.names != ["Dao"] {
            fork.activate(&config, number)
        }
        return config
    }

    private static func index(_ name: String) -> Int? { forks.firstIndex { $0.names.contains(name) } }

    private static func config(upTo name: String, at moment: UInt64) -> ChainConfig? {
        guard let last = index(name) else { return nil }
        var config = ChainConfig(chainID: 1)
        config.isEthash = true
        for fork in forks[...last] where fork.names != ["Dao"] { fork.activate(&config, moment) }
        config.depositContractAddress = Address(hex: "00000000219ab540356cbb839cbe05303d7705fa")
        config.blobSchedule = [
            "cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477),
            "prague": BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716),
            "bpo1": BlobParameters(target: 10, max: 15, baseFeeUpdateFraction: 8_346_193),
            "bpo2": BlobParameters(target: 14, max: 21, baseFeeUpdateFraction: 11_684_671),
        ]
        return config
    }
}
