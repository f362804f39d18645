import ArgumentParser
import Chain
import Foundation
import Networks
import NodeRPC

/// A chain for tests of contracts.
struct DevCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dev",
        abstract: "Run a local development chain for testing contracts.",
        usage: "\(StarlingProgram.name) dev [<options>]",
        discussion: """
            Runs a single in-memory node with the JSON-RPC methods that test suites know from anvil, Hardhat and \
            Ganache. Transactions are mined instantly (automine). Ten accounts are funded with test ether, and the \
            node signs for them. The node has no peers. Ctrl-C stops it.
            """)

    @Option(
        name: [.customLong("port"), .customLong("http.port")],
        help: ArgumentHelp("Port for JSON-RPC; 0 for any free one.", valueName: "port"))
    var port: UInt16 = 8545

    @Option(
        name: [.customLong("host"), .customLong("http.addr")],
        help: ArgumentHelp(
            "Address to listen on for JSON-RPC. Anyone who can connect has full control of the chain.",
            valueName: "host"))
    var host = "127.0.0.1"

    @Option(
        name: .customLong("block-time"),
        help: ArgumentHelp(
            "Time between blocks. With 0, a block is mined for each transaction (automine).",
            valueName: "seconds"))
    var blockTime: UInt32 = 0

    @Option(
        name: .customLong("chain-id"),
        help: ArgumentHelp("Chain ID.", valueName: "id"))
    var chainID = Genesis.devnetChainID

    @Option(help: Fork.help(), completion: Fork.completion, transform: Fork.option)
    var fork = Fork.newest

    @Option(
        help: ArgumentHelp(
            "Data directory. Default: none; the chain is kept in memory and lost on exit.", valueName: "directory"),
        completion: .directory)
    var datadir: String?

    @Option(
        name: .customLong("http.corsdomain"),
        help: ArgumentHelp(
            "Comma-separated origins from which browsers may send requests; * for any. Default: none.",
            valueName: "origin,…"))
    var corsDomain = ""

    @OptionGroup var applications: ApplicationOptions

    @OptionGroup var config: ConfigOptions

    @Flag(
        name: .customLong("until-stdin-closes"),
        help: ArgumentHelp(
            "Stop when standard input is closed, so that the node doesn't outlive its parent process.",
            visibility: .hidden))
    var untilStandardInputCloses = false

    func validate() throws {
        guard chainID > 0, chainID <= GenesisFile.maxChainID else {
            throw ValidationError("--chain-id: choose a number from 1 to \(GenesisFile.maxChainID)")
        }
    }

    func run() async throws {
        let signals = SignalTrap(alsoWhenStandardInputCloses: untilStandardInputCloses)
        signal(SIGPIPE, SIG_IGN)
        do {
            try await DevRun(self).run(until: signals)
        } catch {
            let port = ChosenPort(option: "--port", port: port)
            throw CleanExit.failure("starling: \(TakenPorts.named(error, among: [port]))")
        }
    }
}
