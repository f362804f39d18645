package import Chain
import Execution
import Primitives

// The rules that a new chain begins with.
extension Fork {
    /// The newest fork whose blocks this program makes and executes on every consensus that it has.
    package static let newest = Fork.osaka

    /// The forks that a new chain can begin with. In receipts before Byzantium there is a state root, which clients of today don't expect.
    package static let ofNewChains = allCases.filter { (.byzantium ... .newest).contains($0) }

    package static var namesOfNewChains: String { ofNewChains.map(\.name).joined(separator: ", ") }

    /// The name on command lines, as compilers of contracts write it.
    package var name: String { "\(self)" }

    /// A fork that a new chain can begin with; nil if none has this name.
    package init?(name: String) {
        guard let fork = Self.ofNewChains.first(where: { $0.name == name.lowercased() }) else { return nil }
        self = fork
    }

    /// A fork of a development chain, also under the names that anvil and Hardhat use; nil if none has this name.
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
    /// Has the rules of a fork, and of all before it, apply from the first block on, and no others. Call this last.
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

    /// Activates a fork from Prague on, and those before it that aren't active, at a time. Call `begin` before, with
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

    /// Mainnet's. go-ethereum wants an entry for Osaka too, which changes nothing (EIP-4844, EIP-7691).
    static let blobSchedule = [
        (fork: Fork.cancun, blobs: BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)),
        (fork: Fork.prague, blobs: BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)),
        (fork: Fork.osaka, blobs: BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)),
    ]
}

extension NetworkDefinition {
    /// The network that `starling node` begins without other options. The public `devnet` is that of earlier releases, with the rules of
    /// London: chains that have begun with it go on.
    package static func devnet(from fork: Fork) -> NetworkDefinition {
        var network = devnet()
        network.genesis.begin(with: fork)
        return network
    }
}
