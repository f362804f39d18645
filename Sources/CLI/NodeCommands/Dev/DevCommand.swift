import ArgumentParser
import StarlingBlocks
import StarlingCommandSupport
import StarlingGenesis

/// The `dev` command: a single-node development chain for testing contracts.
package struct DevCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dev",
        abstract: "Run a local development chain for testing contracts.",
        usage: "\(Program.name) dev [<options>]",
        discussion: """
            Runs a single in-memory node with the JSON-RPC methods that test suites know from anvil, Hardhat and \
            Ganache. Transactions are mined instantly (automine). The node funds and signs for ten accounts of \
            its own, and for the first ten accounts of anvil's and Hardhat's mnemonic. The chain has the standard \
            CREATE2 factory, and accepts transactions without a chain ID. The node has no peers. Forking a live chain \
            is out of scope. Ctrl-C stops the node.

            With --mnemonic or --accounts, eth_accounts returns only the mnemonic's accounts, as in anvil.
            """)

    @Option("port", "p", "http.port", value: "port", help: "Port for JSON-RPC; 0 for any free one.")
    var port: UInt16 = 8545

    @Option(
        "host", "http.addr", value: "host",
        help: "Address to listen on for JSON-RPC. Anyone who can connect has full control of the chain.")
    var host = "127.0.0.1"

    @Option(
        "block-time", "b", value: "seconds",
        help:
            "Time between blocks, in whole seconds. With 0, a block is mined for each transaction (automine). Default: 0.",
        transform: { try DurationArgument.wholeSeconds($0) })
    var blockTime: UInt32 = 0

    @Flag("no-mining", help: "Mine blocks only on request, such as with evm_mine.")
    var noMining: Bool = false

    @Option(
        "timestamp", value: "seconds",
        help: "Unix time of the genesis block. The chain's clock continues from there. Default: the system time.")
    var timestamp: UInt64?

    @Flag("silent", help: "Print nothing but warnings and errors.")
    var isSilent: Bool = false

    @OptionGroup(section: nil) var chain: GenesisOptions

    @Option(
        "fork", "hardfork", value: "name",
        help: Fork.help(" Also accepts anvil's and Hardhat's names, such as latest, paris or muirGlacier."),
        completion: Fork.completion, transform: Self.fork(named:))
    var fork: Fork?

    // These short names aren't in `GenesisOptions`, because `cluster` would parse the `-5m` of `--by -5m` as `-m`.
    @Option(name: .customShort("a"), help: ArgumentHelp("The same as --accounts.", valueName: "count"))
    var shortAccounts: Int?

    @Option(name: .customShort("m"), help: ArgumentHelp("The same as --mnemonic.", valueName: "phrase"))
    var shortMnemonic: String?

    @Option(
        "code-size-limit", value: "bytes",
        help: "Maximum size of a contract's code; init code may be twice as large. A deployment must still fit into "
            + "a transaction's gas limit. A data directory keeps the limit that it was created with. "
            + "Default: 24576 (EIP-170), and 65536 from Amsterdam on.")
    var codeSizeLimit: Int?

    @Option(
        "client-version", value: "text",
        help: "Result of web3_clientVersion. Hardhat's network helpers need one that starts with anvil or hardhat. "
            + "Default: Starling's name and version.")
    var clientVersion: String?

    @Option(
        "datadir", value: "directory",
        help: "Data directory. Default: none; the chain is kept in memory and lost on exit.", completion: .directory)
    var datadir: String?

    @OptionGroup(section: nil) var anvil: AnvilOptions
    @OptionGroup(section: nil) var cors: CORSOption
    @OptionGroup(section: nil) var requestSize: RequestSizeOption
    @OptionGroup(section: nil) var evmTimeout: EVMTimeoutOption
    @OptionGroup(section: nil) var applications: ApplicationOptions
    @OptionGroup(section: nil) var config: ConfigOptions
    @OptionGroup var shutdown: ShutdownOption

    var setupOptions: DevelopmentSetup.Options {
        var options = DevelopmentSetup.Options(
            mnemonic: shortMnemonic ?? chain.mnemonic, accountCount: shortAccounts ?? chain.accounts,
            codeSizeLimit: codeSizeLimit)
        options.ether = anvil.balance
        options.derivationPath = anvil.derivationPath
        return options
    }

    private static func fork(named name: String) throws -> Fork {
        try AnvilFlags.check(forkName: name)
        return try Fork(developmentName: name) ?? Fork.option(name)
    }

    func validate() throws {
        do throws(DevelopmentSetupError) { try setupOptions.validate() } catch {
            throw ValidationError(error.description)
        }
        try chain.validate(fork: fork)
        guard !noMining || blockTime == 0 else {
            throw ValidationError("--no-mining can't be used with --block-time; remove one of them")
        }
        guard timestamp ?? 0 < 1 << 48 else { throw ValidationError("--timestamp: use seconds since 1970, below 2^48") }
    }

    func run() async throws {
        let signals = shutdown.trapSignals()
        do {
            try await DevRun(self).run(until: signals)
        } catch {
            let port = ChosenPort(option: "--port", port: port)
            throw CleanExit.failure("starling: \(TakenPorts.named(error, among: [port]))")
        }
    }
}
