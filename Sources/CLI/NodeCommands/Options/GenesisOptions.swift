package import ArgumentParser
package import StarlingBlocks
import StarlingCommandSupport
import StarlingFiles
package import StarlingGenesis
import StarlingPrimitives

/// The options for a new chain's genesis, which `cluster`, `dev` and `genesis new` share.
package struct GenesisOptions: ParsableArguments {
    @Option(
        "genesis", value: "file",
        help: "Genesis file with the chain's accounts, contracts and fork schedule. Its validators are replaced.",
        completion: .file())
    var file: String?

    @Option(
        "chain-id", value: "id",
        help:
            "Chain ID and network ID. Default: that of --genesis, or else \(Genesis.devnetChainID) for 'cluster' and 'dev'. "
            + "'genesis new' and exports derive it from the validators, or without any choose it at random.")
    var chainID: UInt64?

    @Option(
        "gas-limit", value: "gas",
        help: "Block gas limit. Default: that of --genesis, or else 30000000. From Osaka on, 'dev' uses 16777216.")
    var gasLimit: UInt64?

    @Option(
        "mnemonic", value: "phrase",
        help: "BIP-39 phrase whose accounts at m/44'/60'/0'/0/i get 10,000 ether each. "
            + "Default: anvil's and Hardhat's phrase, 'test test … junk'.")
    package var mnemonic: String?

    @Option("accounts", value: "count", help: "Number of the mnemonic's accounts to fund. Default: 10.")
    package var accounts: Int?

    @Option("fund", value: "address[=ether]", help: "Address to fund, by default with 10,000 ether. Can be repeated.")
    var fund: [String] = []

    @Option(
        "schedule-fork", value: "name=time",
        help:
            "Activate a fork, from shanghai to amsterdam or bpo1 to bpo5, this long after the chain is created, such as osaka=90s. By default, "
            + "the chain begins with the preceding fork. Can be repeated.")
    var forks: [String] = []

    package init() {}

    package func validate() throws {
        if let chainID, !(1...GenesisFile.maxChainID).contains(chainID) {
            throw ValidationError("--chain-id: choose a number from 1 to \(GenesisFile.maxChainID)")
        }
        if let gasLimit, !(21_000...1_000_000_000_000).contains(gasLimit) {
            throw ValidationError("--gas-limit: use 21000 to 1000000000000")
        }
        do throws(DevelopmentSetupError) {
            try DevelopmentSetup.Options(mnemonic: mnemonic, accountCount: accounts).validate()
        } catch {
            throw ValidationError(error.description)
        }
        _ = try (balances(), forkDelays())
    }

    /// Checks the options against the command's `--fork`.
    package func validate(fork: Fork?) throws {
        guard let fork else { return }
        guard file == nil else {
            throw ValidationError("--fork can't be used with --genesis, which has a fork schedule; use --schedule-fork")
        }
        if let active = try forkDelays().keys.compactMap(Fork.init(name:)).min(), active <= fork {
            throw ValidationError(
                "--schedule-fork: \(active.name) is already active with --fork \(fork.name); remove --fork")
        }
    }

    /// Reads the genesis file, and prints its warnings.
    package func recipe() throws -> GenesisRecipe {
        var recipe = GenesisRecipe()
        if let file {
            let (genesis, notes) = try GenesisFile.loadWithNotes(UserPath.expandingTilde(file))
            notes.forEach(warn)
            recipe.template = genesis
        }
        recipe.chainID = chainID
        recipe.gasLimit = gasLimit
        recipe.mnemonic = mnemonic
        recipe.accountCount = accounts
        recipe.balances = try balances()
        recipe.forkDelays = try forkDelays()
        return recipe
    }

    private func balances() throws -> [Address: UInt256] {
        var balances: [Address: UInt256] = [:]
        for text in fund {
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let wei =
                parts.count == 1
                ? GenesisRecipe.testBalance : UInt64(parts[1]).map { UInt256($0) &* GenesisRecipe.ether }
            guard let address = Address(hex: parts[0]), let wei else {
                throw ValidationError(
                    "--fund \(text): use ADDRESS or ADDRESS=ETHER, with 40 hexadecimal digits and a whole number below 2^64"
                )
            }
            guard balances.updateValue(wei, forKey: address) == nil else {
                throw ValidationError("--fund: \(parts[0]) is given twice")
            }
        }
        return balances
    }

    private func forkDelays() throws -> [String: UInt64] {
        var delays: [String: UInt64] = [:]
        for text in forks {
            let parts = text.lowercased().split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, GenesisRecipe.schedulableForks.contains(parts[0]) else {
                throw ValidationError(
                    "--schedule-fork \(text): use NAME=TIME, with one of \(GenesisRecipe.schedulableForks.joined(separator: ", "))"
                )
            }
            let time = String(parts[1].drop { $0 == "+" })
            guard let seconds = try? DurationArgument.wholeSeconds(time) as UInt64,
                (1...365 * 86_400).contains(seconds)
            else {
                throw ValidationError("--schedule-fork \(text): use whole seconds from 1s to 8760h, such as 90s or 5m")
            }
            guard delays.updateValue(seconds, forKey: parts[0]) == nil else {
                throw ValidationError("--schedule-fork: \(parts[0]) is given twice")
            }
        }
        return delays
    }
}
