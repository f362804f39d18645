import ArgumentParser
import Foundation
import StarlingApplications
import StarlingBlocks
import StarlingCluster
import StarlingCommandSupport
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingFiles
import StarlingGenesis
import StarlingNodeCommands
import StarlingPrimitives

extension GenesisCommand {
    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "new", abstract: "Write the genesis file of a new network.",
            usage: """
                \(Program.name) genesis new --validators <address,…> [<options>]
                \(Program.name) genesis new --consensus pos [<options>]
                """,
            discussion: """
                A validator (a signer in Clique) is an account that may produce blocks. Create its key with \
                '\(Program.name) key generate <file>', which prints the address, and pass the file to its node with \
                --miner.key. A mnemonic's accounts are funded only with --mnemonic or --accounts.
                """)

        @Option(help: ArgumentHelp("Comma-separated addresses of the validators.", valueName: "address,…"))
        var validators: String?

        @Option("weights", value: "weight,…", help: WeightsOption.help)
        var weights: WeightsOption?

        @Option(
            help: ArgumentHelp(
                "Consensus: \(Program.pluginNames.joined(separator: ", ")). Default: that of --genesis, or clique.",
                valueName: "name"),
            completion: .list(Program.pluginNames))
        var consensus: String?

        @Option(
            help: ArgumentHelp(
                "Time between blocks. With 0, which only Clique allows, blocks are sealed only when there are transactions. "
                    + "Default: that of --genesis, or 5.",
                valueName: "seconds"
            ), transform: { try DurationArgument.wholeSeconds($0) as UInt64 })
        var blockTime: UInt64?

        @Option(
            "fork", value: "name", help: Fork.help(" go-ethereum supports Clique up to london."), transform: Fork.option
        )
        var fork: Fork?

        @OptionGroup var chain: GenesisOptions

        @Option(help: ArgumentHelp("Account with its initial balance. Can be repeated.", valueName: "address=wei"))
        var alloc: [String] = []

        @Option(
            help: ArgumentHelp(
                "Application to enable, in addition to those built into this binary. Can be repeated.",
                valueName: "name"))
        var application: [String] = []

        @Option(
            help: ArgumentHelp("File to write, which must not exist. Default: standard output.", valueName: "file"),
            completion: .file())
        var output: String?

        /// Checks the options before `run`, so that an error is shown with this command's usage.
        func validate() throws {
            _ = (try validatorAddresses(), try balances())
            try chain.validate(fork: fork)
            if let consensus { try Program.validate(consensus: consensus) }
            guard blockTime ?? 0 <= UInt64(UInt32.max) else {
                throw ValidationError("--block-time must be at most \(UInt32.max)")
            }
        }

        private func genesis() throws -> Genesis {
            var recipe = try chain.recipe()
            try recipe.balances.merge(try balances()) { _, _ in
                throw ValidationError("--alloc and --fund name the same address; remove one of them")
            }
            let name = try consensus ?? NewGenesis.consensus(of: recipe, among: Program.plugins)
            let validators = try validatorAddresses()
            if name == NewGenesis.proofOfStake {
                guard validators.isEmpty, blockTime == nil else {
                    throw ValidationError(
                        "--validators and --block-time don't apply to pos, where the beacon chain sets them")
                }
            } else if validators.isEmpty {
                throw ValidationError("--validators: name at least one address")
            }
            guard let plugin = Program.plugins.first(where: { $0.title == name }) else {
                throw ValidationError("this binary doesn't support the consensus \(name); set --consensus")
            }
            recipe.chainID = recipe.chainID ?? recipe.template?.config.chainID ?? NewGenesis.chainID(of: validators)
            var new = NewGenesis(
                recipe, plugin: plugin, validators: validators, period: blockTime ?? recipe.period ?? 5)
            new.weights = weights?.values
            new.fork = fork
            new.timestamp = UInt64(max(0, Date().timeIntervalSince1970))
            new.applications = application + Program.applications.map(\.name)
            if chain.mnemonic != nil || chain.accounts != nil {
                new.accounts = try recipe.mnemonicKeys().map { GenesisRecipe.testAllocation($0.publicKey.address) }
                if new.accounts.contains(where: { NetworkDefinition.isPublic($0.address) }) {
                    warn("the genesis funds anvil's accounts, whose keys are public; pass a --mnemonic of your own")
                }
            }
            do throws(ClusterError) { return try new.build() } catch { throw ValidationError("\(error)") }
        }

        func run() throws {
            let genesis = try genesis()
            let json = GenesisFile.json(genesis)
            guard let output else { return printJSON(json) }
            do throws(FileError) {
                try AtomicFile.write(json.utf8, to: output, replacing: false)
            } catch {
                throw CleanExit.failure("genesis: \(error)")
            }
            print("chain id    \(genesis.config.chainID)")
            print("hash        \(try GenesisState.block(of: genesis).hash)")
        }

        private func validatorAddresses() throws -> [Address] {
            var addresses: [Address] = []
            for text in (validators ?? "").split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
                let address = try Self.address(text, "--validators")
                guard address != .zero else {
                    throw ValidationError("--validators: the zero address has no key")
                }
                guard !addresses.contains(address) else {
                    throw ValidationError("--validators: \(text) is given twice")
                }
                addresses.append(address)
            }
            guard !addresses.isEmpty || validators == nil else {
                throw ValidationError("--validators: name at least one address")
            }
            return addresses
        }

        private func balances() throws -> [Address: UInt256] {
            var balances: [Address: UInt256] = [:]
            for text in alloc {
                let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                guard parts.count == 2, let wei = UInt256(String(parts[1])) else {
                    throw ValidationError("--alloc \(text): use ADDRESS=WEI, with a whole number of wei")
                }
                guard balances.updateValue(wei, forKey: try Self.address(parts[0], "--alloc")) == nil else {
                    throw ValidationError("--alloc: \(parts[0]) is given twice")
                }
            }
            return balances
        }

        private static func address(_ text: Substring, _ option: String) throws -> Address {
            guard let address = Address(hex: text) else {
                throw ValidationError(
                    "\(option): '\(text)' is not an address, which has 40 hexadecimal digits after 0x")
            }
            return address
        }
    }
}
