extension ChainConfig {
    /// A fork's key in genesis.json and its property.
    public typealias ForkField = (key: String, path: any WritableKeyPath<ChainConfig, UInt64?> & Sendable)

    /// The forks that are activated by block number, in order.
    public static let blockForks: [ForkField] = [
        ("homesteadBlock", \.homesteadBlock), ("daoForkBlock", \.daoForkBlock), ("eip150Block", \.eip150Block),
        ("eip155Block", \.eip155Block), ("eip158Block", \.eip158Block), ("byzantiumBlock", \.byzantiumBlock),
        ("constantinopleBlock", \.constantinopleBlock), ("petersburgBlock", \.petersburgBlock),
        ("istanbulBlock", \.istanbulBlock), ("muirGlacierBlock", \.muirGlacierBlock), ("berlinBlock", \.berlinBlock),
        ("londonBlock", \.londonBlock), ("arrowGlacierBlock", \.arrowGlacierBlock),
        ("grayGlacierBlock", \.grayGlacierBlock), ("mergeNetsplitBlock", \.mergeNetsplitBlock),
    ]

    /// The forks that are activated by time, in order.
    public static let timeForks: [ForkField] = [
        ("shanghaiTime", \.shanghaiTime), ("cancunTime", \.cancunTime), ("pragueTime", \.pragueTime),
        ("osakaTime", \.osakaTime), ("bpo1Time", \.bpo1Time), ("bpo2Time", \.bpo2Time), ("bpo3Time", \.bpo3Time),
        ("bpo4Time", \.bpo4Time), ("bpo5Time", \.bpo5Time), ("amsterdamTime", \.amsterdamTime),
        ("bogotaTime", \.bogotaTime), ("ubtTime", \.ubtTime),
    ]

    /// The forks that count for the fork ID, but whose rules Starling lacks.
    package static let unsupportedForks: [ForkField] = [("bogotaTime", \.bogotaTime), ("ubtTime", \.ubtTime)]

    /// Why no block with this timestamp can be executed; nil if it can. A fork at time 0 is ignored: it changes no fork ID, and
    /// go-ethereum's development genesis lists Bogota that way.
    package func missingRules(at time: UInt64) -> String? {
        guard bogotaTime != nil || ubtTime != nil else { return nil }
        let fork = Self.unsupportedForks.first { self[keyPath: $0.path].map { $0 > 0 && $0 <= time } ?? false }
        return fork.map {
            "the chain has reached \($0.key), and this version lacks that fork's rules: upgrade Starling"
        }
    }

    /// The latest fork that is active at a block with this number and time.
    public func fork(number: UInt64, time: UInt64) -> Fork {
        Fork.allCases.last { isActive($0, number: number, time: time) } ?? .frontier
    }

    /// Whether the fork's rules apply to a block with this number and time (seconds since the Unix epoch).
    public func isActive(_ fork: Fork, number: UInt64, time: UInt64) -> Bool {
        let appliesUnnumbered = unnumberedForksTime.map { $0 <= time } ?? false
        func block(_ at: UInt64?) -> Bool { at.map { $0 <= number } ?? appliesUnnumbered }
        // As in go-ethereum, timestamp forks require London.
        func moment(_ at: UInt64?) -> Bool { block(londonBlock) && (at.map { $0 <= time } ?? false) }
        return switch fork {
        case .frontier: true
        case .homestead: block(homesteadBlock)
        case .tangerineWhistle: block(eip150Block)
        case .spuriousDragon: block(eip155Block) && block(eip158Block)
        case .byzantium: block(byzantiumBlock)
        case .constantinople: block(constantinopleBlock)
        case .istanbul: block(istanbulBlock)
        case .berlin: block(berlinBlock)
        case .london: block(londonBlock)
        case .shanghai: moment(shanghaiTime)
        case .cancun: moment(cancunTime)
        case .prague: moment(pragueTime)
        case .osaka: moment(osakaTime)
        case .amsterdam: moment(amsterdamTime)
        }
    }

    /// Whether an Amsterdam block with this time follows the draft of August 2026.
    package func isAmsterdamDraft(at time: UInt64) -> Bool { time < amsterdamDraftUntil ?? 0 }

    /// Whether the block with this number has a base fee (EIP-1559).
    public func isLondon(_ number: UInt64) -> Bool { isActive(.london, number: number, time: 0) }

    /// Whether the block with this header has a base fee (EIP-1559).
    func isLondon(_ header: Header) -> Bool { isActive(.london, number: header.number, time: header.timestamp) }

    /// Whether the block with this number and time has withdrawals (EIP-4895).
    public func isShanghai(number: UInt64, time: UInt64) -> Bool { isActive(.shanghai, number: number, time: time) }

    /// Whether the chain defaults to Ethash, because the config names no other consensus. Blocks with a difficulty then
    /// earn Ethereum's block reward. `isEthash` is stricter: the config names Ethash, so its header rules apply too.
    package var usesEthash: Bool { clique == nil && sections.isEmpty }
}
