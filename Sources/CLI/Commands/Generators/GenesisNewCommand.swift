import Applications
import ArgumentParser
import Chain
import Consensus
import Execution
import Files
import Foundation
import Networks
import Primitives

extension GenesisCommand {
    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "new", abstract: "Write the genesis file of a new network.",
            usage: "\(StarlingProgram.name) genesis new --signers <address,…> [<options>]",
            discussion: """
                A validator (a signer in Clique) is an account that may produce blocks. Create its key with \
                'starling key generate <file>', which prints the address, and pass the file to its node with \
                --miner.key.
                """)

        @Option(help: ArgumentHelp("Comma-separated addresses of the validators.", valueName: "address,…"))
        var signers: String

        @Option("weights", value: "weight,…", help: WeightsOption.help)
        var weights: WeightsOption?

        @Option(
            help: ArgumentHelp(
                "Consensus: \(StarlingProgram.pluginNames.joined(separator: ", ")).", valueName: "name"),
            completion: .list(StarlingProgram.pluginNames))
        var consensus = Clique.title

        @Option(
            help: ArgumentHelp(
                "Time between blocks. With 0, which only Clique allows, blocks are sealed only when there are transactions.",
                valueName: "seconds"
            ))
        var period: UInt64 = 5

        @Option(
            "fork", value: "name", help: Fork.help(" go-ethereum supports Clique up to london."), transform: Fork.option
        )
        var fork = Fork.newest

        @Option(
            name: .customLong("chain-id"),
            help: ArgumentHelp("Chain ID and network ID. Choose one that no other network uses.", valueName: "id"))
        var chainID: UInt64 = Genesis.devnetChainID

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

        /// Errors of `validate` come with the usage of this command, those of `run` with that of the whole program.
        func validate() throws { _ = (try signerAddresses(), try balances()) }

        func run() throws {
            let addresses = try signerAddresses()
            guard period <= UInt64(UInt32.max) else { throw ValidationError("--period must be at most \(UInt32.max)") }
            guard chainID > 0, chainID <= GenesisFile.maxChainID else {
                throw ValidationError("--chain-id: choose a number from 1 to \(GenesisFile.maxChainID)")
            }
            var genesis = Genesis.devnet(
                signers: addresses, period: period, chainID: chainID,
                timestamp: UInt64(max(0, Date().timeIntervalSince1970)))
            guard let plugin = StarlingProgram.plugins.first(where: { $0.title == consensus }) else {
                throw ValidationError(
                    "--consensus \(consensus) is unknown; this binary supports "
                        + StarlingProgram.pluginNames.joined(separator: ", "))
            }
            plugin.configure(&genesis, producers: addresses.sorted(), period: period)
            guard plugin.init(genesis: genesis, key: nil) != nil else {
                throw ValidationError("--period \(period) isn't possible with \(consensus)")
            }
            if let weights, let why = plugin.weigh(addresses, by: weights.values, in: &genesis) {
                throw ValidationError("--weights: \(why)")
            }
            genesis.setAlloc(
                try balances().map { GenesisAllocation(address: $0.key, account: GenesisAccount(balance: $0.value)) })
            genesis.begin(with: fork)
            do throws(ApplicationSetupError) {
                try genesis.addApplications(application + StarlingProgram.applications.map(\.name))
            } catch {
                throw ValidationError("--application: \(error)")
            }
            let json = GenesisFile.json(genesis)
            do throws(GenesisFileError) {
                // A genesis that a node would refuse isn't written.
                _ = try GenesisFile.parse(Array(json.utf8), file: "the genesis")
            } catch {
                throw CleanExit.failure("genesis: \(error)")
            }
            guard let output else { return printJSON(json) }
            do throws(FileError) {
                try AtomicFile.write(json.utf8, to: output, replacing: false)
            } catch {
                throw CleanExit.failure("genesis: \(error)")
            }
            print("hash        \(try GenesisState.block(of: genesis).hash)")
        }

        private func signerAddresses() throws -> [Address] {
            var addresses: [Address] = []
            for text in signers.split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
                let address = try Self.address(text, "--signers")
                guard address != .zero else {
                    throw ValidationError("--signers: the zero address has no key")
                }
                guard !addresses.contains(address) else { throw ValidationError("--signers: \(text) is given twice") }
                addresses.append(address)
            }
            guard !addresses.isEmpty else { throw ValidationError("--signers: name at least one address") }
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
