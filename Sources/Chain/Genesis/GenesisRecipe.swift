package import StarlingBlocks
package import StarlingEthCrypto
import StarlingExecution
package import StarlingPrimitives

/// The user's choices for the genesis of a new chain, which `cluster`, `dev` and `genesis new` share. Nil or empty means that an
/// option wasn't given.
package struct GenesisRecipe: Sendable {
    /// The content of `--genesis`. It supplies everything but the consensus and its validators.
    package var template: Genesis?
    package var chainID: UInt64?
    package var gasLimit: UInt64?
    package var mnemonic: String?
    package var accountCount: Int?
    /// Balances in wei. They override those of the template.
    package var balances: [Address: UInt256] = [:]
    /// The seconds after the start at which forks activate, by their `schedulableForks` names.
    package var forkDelays: [String: UInt64] = [:]

    /// One ether in wei.
    package static let ether: UInt256 = 1_000_000_000_000_000_000
    /// The default balance of a funded account, as in anvil.
    package static let testBalance: UInt256 = ether &* 10_000
    /// The forks that `--schedule-fork` accepts, in activation order.
    package static let schedulableForks: [String] = [
        "shanghai", "cancun", "prague", "osaka", "bpo1", "bpo2", "bpo3", "bpo4", "bpo5", "amsterdam",
    ]
    /// The keys of a consensus section that hold the block time.
    private static let periodKeys: [String] = ["period", "blockperiodseconds"]

    private static let mainnetBlobForks: [String: BlobParameters] = [
        "bpo1": BlobParameters(target: 10, max: 15, baseFeeUpdateFraction: 8_346_193),
        "bpo2": BlobParameters(target: 14, max: 21, baseFeeUpdateFraction: 11_684_671),
    ]

    package init() {}

    package static func testAllocation(_ address: Address) -> GenesisAllocation {
        GenesisAllocation(address: address, account: GenesisAccount(balance: testBalance))
    }

    /// Returns the keys of the mnemonic's accounts, by default anvil's ten.
    ///
    /// - Parameter storedFirst: the first funded account of an existing chain.
    package func mnemonicKeys(storedFirst: Address? = nil) throws(DevelopmentSetupError) -> [PrivateKey] {
        try DevelopmentSetup.keys(.init(mnemonic: mnemonic, accountCount: accountCount), storedFirst: storedFirst)
    }

    /// The default fork of the genesis that `apply` customizes: the one before the first scheduled fork.
    package var baseFork: Fork {
        // London has no system contracts, so a template gets only those that its own forks need.
        guard template == nil else { return .london }
        return Fork.ofNewChains.prefix { forkDelays[$0.name] == nil }.last ?? .newest
    }

    /// The template's block time in seconds; nil if it has none.
    package var period: UInt64? {
        guard let config = template?.config else { return nil }
        return config.clique?.period
            ?? config.initialSections.values.flatMap { section in Self.periodKeys.compactMap { section[$0] } }.min()
    }

    /// Returns a customized genesis.
    ///
    /// - Parameters:
    ///   - base: the command's default genesis. Its consensus is kept, and its accounts unless the template has them too.
    ///   - start: the Unix time to which `forkDelays` are relative, unless the genesis timestamp is later.
    package func apply(to base: Genesis, start: UInt64) throws(DevelopmentSetupError) -> Genesis {
        var genesis = template.map { Self.merge($0, base) } ?? base
        genesis.config.chainID = chainID ?? genesis.config.chainID
        genesis.gasLimit = gasLimit ?? genesis.gasLimit
        try scheduleForks(in: &genesis.config, start: max(start, genesis.timestamp))
        genesis.addSystemContracts()
        var accounts = Dictionary(uniqueKeysWithValues: genesis.alloc.map { ($0.address, $0.account) })
        for (address, balance) in balances {
            accounts[address, default: GenesisAccount(balance: .zero)].balance = balance
        }
        genesis.setAlloc(accounts.map { GenesisAllocation(address: $0.key, account: $0.value) })
        let contracts = [
            ("withdrawalRequestContractAddress", genesis.config.withdrawalRequestContractAddress),
            ("consolidationRequestContractAddress", genesis.config.consolidationRequestContractAddress),
        ]
        for case (let key, let address?) in contracts where accounts[address]?.code.isEmpty ?? true {
            guard genesis.config.hasSystemCalls, genesis.config.isActive(.prague, number: 1, time: start) else {
                continue
            }
            throw DevelopmentSetupError(
                "--genesis: config.\(key) has no code in alloc, so no block would be valid; add the contract, or remove the field"
            )
        }
        return genesis
    }

    private static func merge(_ template: Genesis, _ base: Genesis) -> Genesis {
        var genesis = template
        genesis.setAlloc(base.alloc + template.alloc)
        if base.config.contractSizeLimit != nil {
            genesis.config.contractSizeLimit = base.config.contractSizeLimit
            genesis.config.initCodeSizeLimit = base.config.initCodeSizeLimit
        }
        if template.isPostMerge, base.isPostMerge { return genesis }
        genesis.extraData = base.extraData
        genesis.mixHash = base.mixHash
        genesis.difficulty = base.difficulty
        genesis.config.terminalTotalDifficulty = base.config.terminalTotalDifficulty
        genesis.config.mergeNetsplitBlock = nil
        genesis.config.isEthash = false
        genesis.config.fixedDifficulty = nil
        genesis.config.clique = base.config.clique.map { own in
            var clique = template.config.clique ?? own
            clique.period = own.period
            return clique
        }
        genesis.config.sections = base.config.sections
        for (name, own) in base.config.sections {
            if let given = template.config.section(name) { genesis.config.sections[name] = merge(given, own) }
        }
        for transition in template.config.transitions
        where transition.consensus == "clique"
            ? base.config.clique != nil : base.config.sections[transition.consensus] != nil
        {
            var settings = transition.settings
            settings.others["validators"] = nil
            if !settings.values.isEmpty { genesis.config.sections[transition.sectionName] = settings }
        }
        return genesis
    }

    /// Keeps a template's consensus settings, except for the block time and its validators' weights.
    private static func merge(_ template: ConfigSection, _ base: ConfigSection) -> ConfigSection {
        var section = template
        section.numbers = template.numbers.filter { key, _ in
            !periodKeys.contains(key.lowercased()) && !key.lowercased().hasPrefix("weight.")
        }
        for (key, value) in base.numbers where section[key] == nil { section.numbers[key] = value }
        section.others.merge(base.others) { $1 }
        return section
    }

    private func scheduleForks(in config: inout ChainConfig, start: UInt64) throws(DevelopmentSetupError) {
        guard !forkDelays.isEmpty else { return }
        guard config.londonBlock != nil else {
            throw DevelopmentSetupError(
                "--schedule-fork needs London: use --fork london or later, or set config.londonBlock")
        }
        var next: UInt64?
        for fork in ChainConfig.timeForks.reversed() {
            let name = String(fork.key.dropLast("Time".count))
            if let delay = forkDelays[name] {
                config.blobSchedule[name] = config.blobSchedule[name] ?? Self.mainnetBlobForks[name]
                guard !name.hasPrefix("bpo") || config.blobSchedule[name] != nil else {
                    throw DevelopmentSetupError(
                        "--schedule-fork \(name) has no parameters on mainnet, so it needs a --genesis file with config.blobSchedule.\(name)"
                    )
                }
                next = start + delay
            } else if next == nil || config[keyPath: fork.path] != nil || GenesisFile.optionalForks.contains(fork.key) {
                continue
            }
            // A fork implies those before it.
            config[keyPath: fork.path] = next
            config.blobSchedule[name] =
                config.blobSchedule[name] ?? Genesis.blobSchedule.first { $0.fork.name == name }?.blobs
        }
        if let (fork, earlier) = GenesisFile.misplacedFork(config) {
            throw DevelopmentSetupError(
                "--schedule-fork: config.\(fork.key) would precede config.\(earlier.key); schedule both forks, in their order"
            )
        }
    }
}

extension Genesis {
    /// Whether the chain uses proof of stake from its first block.
    package var isPostMerge: Bool {
        config.terminalTotalDifficulty == .zero && config.clique == nil && config.sections.isEmpty
    }

    /// The fork at a Unix time and the forks after it, as in "prague, osaka in 30 s".
    package func forkSummary(at time: UInt64) -> String {
        let upcoming = ChainConfig.timeForks.compactMap { fork in
            config[keyPath: fork.path].flatMap {
                $0 > time ? "\(fork.key.dropLast("Time".count)) in \($0 - time) s" : nil
            }
        }
        // A BPO fork changes only the blob parameters, so it isn't a `Fork`.
        let active = ChainConfig.timeForks.last { config[keyPath: $0.path].map { $0 <= time } == true }?.key
        let bpo = active.flatMap { $0.hasPrefix("bpo") ? " with \($0.dropLast("Time".count))" : nil } ?? ""
        return ([config.fork(number: 0, time: time).name + bpo] + upcoming).joined(separator: ", ")
    }
}
