import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingGenesis
import StarlingLab
import StarlingPrimitives

extension ClusterRecord {
    /// Returns a string for each given genesis option, to compare when the cluster resumes. None reveals the mnemonic.
    static func fingerprints(of recipe: GenesisRecipe, storedFirst: Address? = nil) throws(ClusterError) -> [String:
        String]
    {
        func list(_ items: [String]) -> String? { items.isEmpty ? nil : items.sorted().joined(separator: ",") }
        let first = recipe.mnemonic == nil ? nil : try mnemonicAccounts(of: recipe, storedFirst: storedFirst).first
        let texts: [String: String?] = [
            "--genesis": recipe.template.map { "(checksum \(GenesisFile.checksum($0)))" },
            "--chain-id": recipe.chainID?.description, "--accounts": recipe.accountCount?.description,
            "--mnemonic": first.map { "(first account \($0))" },
            "--fund": list(
                recipe.balances.map { "\($0.key)=\($0.value.dividedBy(GenesisRecipe.ether)?.quotient ?? .zero)" }),
            "--schedule-fork": list(recipe.forkDelays.map { "\($0.key)=\($0.value)s" }),
        ]
        return texts.compactMapValues(\.self)
    }

    static func mnemonicAccounts(of recipe: GenesisRecipe, storedFirst: Address? = nil) throws(ClusterError) -> [String]
    {
        do { return try recipe.mnemonicKeys(storedFirst: storedFirst).map(\.publicKey.address.checksummed) } catch {
            throw .options("\(error)")
        }
    }

    /// The funded accounts of the mnemonic. Keys are included only for anvil's mnemonic, because any other may be
    /// secret.
    var mnemonicAccounts: [(address: Address, key: PrivateKey?)] {
        let addresses = (accounts ?? []).compactMap { Address(hex: $0) }
        var standard = GenesisRecipe()
        standard.accountCount = addresses.count
        return zip(addresses, (try? standard.mnemonicKeys()) ?? []).map { ($0, $1.publicKey.address == $0 ? $1 : nil) }
    }

    func plugin(in options: ClusterOptions) throws(ClusterError) -> any ConsensusPlugin.Type {
        guard let plugin = options.plugins.first(where: { $0.title == consensusName }) else {
            let known = options.plugins.map { $0.title }.joined(separator: ", ")
            throw .options("--consensus \(consensusName): this binary supports only \(known)")
        }
        return plugin
    }

    /// Builds the genesis of a new chain with these parameters.
    func genesis(_ options: ClusterOptions, signers: [Address]) throws(ClusterError) -> Genesis {
        var recipe = options.recipe
        recipe.gasLimit = gasLimit
        var new = NewGenesis(recipe, plugin: try plugin(in: options), validators: signers, period: blockTime)
        new.weights = weights
        new.faultBound = options.faultBound
        if recipe.template == nil { new.fork = Fork(name: forkName) }
        // Slots are counted from the genesis timestamp.
        if isProofOfStake { new.timestamp = UInt64(max(0, Date().timeIntervalSince1970)) }
        let funded = (accounts ?? []).compactMap { Address(hex: $0) }.map(GenesisRecipe.testAllocation)
        new.accounts = Genesis.devnet().alloc + funded + [Genesis.create2Factory]
        new.applications = applications ?? []
        var genesis = try new.build()
        if let (next, time) = options.hardFork { genesis.schedule(next, at: time) }
        options.playbook?.adjust(&genesis)
        return genesis
    }

    /// Reads the genesis of the cluster in a directory. It is never rebuilt, because the defaults differ between
    /// releases.
    static func storedGenesis(in folder: String) throws(ClusterError) -> Genesis {
        do { return try GenesisFile.load(folder + "/genesis.json") } catch {
            throw .folder("\(error) Restore the file, or use another --datadir.")
        }
    }
}
