import Foundation
import StarlingApplications
package import StarlingBlocks
package import StarlingEngines
import StarlingEthCrypto
package import StarlingGenesis
package import StarlingPrimitives

/// Builds the genesis of a cluster, an export or `genesis new`: the user's recipe with a consensus and its validators.
package struct NewGenesis {
    /// The name of proof of stake, which has no validators in its genesis.
    package static let proofOfStake: String = ProofOfStake.title

    private let recipe: GenesisRecipe
    private let plugin: any ConsensusPlugin.Type
    private let validators: [Address]
    private let period: UInt64
    /// The validators' weights, in the order of `validators`.
    package var weights: [UInt64]?
    /// Nil for the consensus's own.
    package var faultBound: FaultBound?
    /// The fork that is active at genesis; nil for the recipe's default.
    package var fork: Fork?
    /// The genesis timestamp in seconds since the Unix epoch. It is ignored if the recipe has a template.
    package var timestamp: UInt64 = 0
    package var accounts: [GenesisAllocation] = []
    package var applications: [String] = []

    package init(_ recipe: GenesisRecipe, plugin: any ConsensusPlugin.Type, validators: [Address], period: UInt64) {
        self.recipe = recipe
        self.plugin = plugin
        self.validators = validators
        self.period = period
    }

    /// Returns the name of the consensus that the recipe's template configures, by default Clique.
    package static func consensus(
        of recipe: GenesisRecipe, among plugins: [any ConsensusPlugin.Type]
    ) throws(ClusterError) -> String {
        guard let config = recipe.template?.config, config.clique == nil else { return Clique.title }
        if let plugin = plugins.first(where: { config.section($0.title) != nil }) { return plugin.title }
        if let name = config.initialSections.keys.min() {
            throw .options(
                "--genesis: this binary doesn't support config.\(name); choose a replacement with --consensus")
        }
        return config.terminalTotalDifficulty == nil ? Clique.title : proofOfStake
    }

    /// The default chain ID of a network for deployment. Its own ID keeps its transactions from being replayed elsewhere.
    ///
    /// It is derived from the validators, so that each operator can generate the same one, and is random without any. The
    /// range is far above the IDs of nearly all public networks, and keeps `v` of EIP-155 within the 32 bits of some wallets.
    package static func chainID(of validators: [Address]) -> UInt64 {
        let range: Range<UInt64> = 1_000_000_000..<2_000_000_000
        guard !validators.isEmpty else { return UInt64.random(in: range) }
        let hash: Hash32 = Keccak256.hash(Array("starling chain id".utf8) + validators.sorted().flatMap(\.bytes))
        return range.lowerBound + hash.prefix64 % UInt64(range.count)
    }

    /// - Throws: if a node would refuse the genesis.
    package func build() throws(ClusterError) -> Genesis {
        var genesis = Genesis.devnet(signers: validators, period: period, timestamp: timestamp)
        genesis.setAlloc(accounts)
        plugin.configure(&genesis, producers: validators.sorted(), period: period)
        (faultBound ?? plugin.faultBound).write(to: &genesis, title: plugin.title)
        if let weights {
            guard !genesis.isPostMerge else { throw .options("--weights: \(plugin.title) has no weights; remove it") }
            if let why = plugin.weigh(validators, by: weights, in: &genesis) { throw .options("--weights: \(why)") }
        }
        genesis.begin(with: fork ?? recipe.baseFork)
        do {
            genesis = try recipe.apply(to: genesis, start: UInt64(max(0, Date().timeIntervalSince1970)))
            try genesis.addApplications(applications)
        } catch {
            throw .options("\(error)")
        }
        try check(genesis)
        return genesis
    }

    private func check(_ genesis: Genesis) throws(ClusterError) {
        if genesis.isPostMerge {
            guard genesis.config.londonBlock == 0 else {
                throw .options(
                    "proof of stake needs London at genesis: "
                        + (recipe.template == nil ? "use --fork london or later" : "set config.londonBlock to 0"))
            }
        } else if plugin.init(genesis: genesis, key: nil) == nil {
            guard recipe.template != nil, let why = plugin.validate(genesis: genesis) else {
                throw .options("a block time of \(period) s isn't possible with \(plugin.title)")
            }
            throw .options("--genesis: config.\(plugin.title) isn't supported: \(why)")
        }
        do throws(GenesisFileError) {
            _ = try GenesisFile.parse(Array(GenesisFile.json(genesis).utf8), file: "the genesis")
        } catch {
            throw .options("\(error)")
        }
    }
}
