package import StarlingBlocks
import StarlingExecution

// The forks that are active at the genesis of a new chain.
extension Fork {
    /// The newest fork for which all consensus engines can produce and execute blocks.
    package static let newest = Fork.osaka

    /// The forks that a new chain can start with. Receipts before Byzantium contain a state root, which current clients
    /// don't expect.
    package static let ofNewChains = allCases.filter { (.byzantium ... .newest).contains($0) }

    package static var namesOfNewChains: String { ofNewChains.map(\.name).joined(separator: ", ") }

    /// The name on the command line, in the style of Solidity's `evmVersion`.
    package var name: String { "\(self)" }

    /// Looks up one of `ofNewChains` by name; nil if there is none.
    package init?(name: String) {
        guard let fork = Self.ofNewChains.first(where: { $0.name == name.lowercased() }) else { return nil }
        self = fork
    }

    /// Like `init(name:)`, but also accepts the names that anvil and Hardhat use.
    package init?(developmentName name: String) {
        switch name.lowercased().filter({ $0 != "-" && $0 != "_" }) {
        case "latest": self = .newest
        case "petersburg": self = .constantinople
        // The Glacier forks only delayed the difficulty bomb, and a development chain is always past the Merge.
        case "muirglacier": self = .istanbul
        case "arrowglacier", "grayglacier", "paris", "merge": self = .london
        default: self.init(name: name)
        }
    }
}

extension Genesis {
    /// Activates a fork and all earlier ones at genesis, and disables the later ones. Call this after other changes to
    /// the genesis, because the system contracts that it adds depend on them.
    package mutating func begin(with fork: Fork) {
        for (first, path) in Self.beginnings { config[keyPath: path] = first <= fork ? 0 : nil }
        config.blobSchedule = Self.blobSchedule.filter { $0.fork <= fork }.reduce(into: [:]) {
            $0[$1.fork.name] = $1.blobs
        }
        addSystemContracts()
    }

    /// Adds the missing system contracts of all scheduled forks.
    mutating func addSystemContracts() {
        guard config.cancunTime != nil, config.hasSystemCalls else { return }
        let amsterdam = config.amsterdamTime == nil ? [] : SystemContracts.amsterdamAccounts
        setAlloc(alloc + SystemContracts.genesisAccounts + amsterdam + alloc.filter { !$0.account.code.isEmpty })
    }

    /// Schedules Prague or a later fork, together with all earlier forks that aren't set. Call `begin` first, with
    /// Cancun or later.
    ///
    /// - Parameter time: seconds since the Unix epoch.
    package mutating func schedule(_ fork: Fork, at time: UInt64) {
        for (first, path) in Self.beginnings where first <= fork && config[keyPath: path] == nil {
            config[keyPath: path] = time
        }
        for entry in Self.blobSchedule where entry.fork <= fork { config.blobSchedule[entry.fork.name] = entry.blobs }
        addSystemContracts()
    }

    private static let beginnings: [(Fork, any WritableKeyPath<ChainConfig, UInt64?> & Sendable)] = [
        (.homestead, \.homesteadBlock), (.tangerineWhistle, \.eip150Block), (.spuriousDragon, \.eip155Block),
        (.spuriousDragon, \.eip158Block), (.byzantium, \.byzantiumBlock), (.constantinople, \.constantinopleBlock),
        (.constantinople, \.petersburgBlock), (.istanbul, \.istanbulBlock), (.istanbul, \.muirGlacierBlock),
        (.berlin, \.berlinBlock), (.london, \.londonBlock), (.shanghai, \.shanghaiTime), (.cancun, \.cancunTime),
        (.prague, \.pragueTime), (.osaka, \.osakaTime), (.amsterdam, \.amsterdamTime),
    ]

    /// Mainnet's blob schedule (EIP-4844, EIP-7691). go-ethereum also requires an entry for Osaka, which changes
    /// nothing.
    static let blobSchedule = [
        (fork: Fork.cancun, blobs: BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)),
        (fork: Fork.prague, blobs: BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)),
        (fork: Fork.osaka, blobs: BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)),
    ]
}

extension NetworkDefinition {
    /// The default network of `starling node`. The public `devnet()` keeps the London rules of earlier releases, so
    /// that their chains can continue.
    package static func devnet(from fork: Fork) -> NetworkDefinition {
        var network = devnet()
        network.genesis.begin(with: fork)
        return network
    }
}
