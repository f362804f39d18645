public import Applications
import ArgumentParser
import CAllocator
import Cluster
public import Consensus
public import DevP2P
import EthService
import Foundation
import NodeRPC
import Scenarios
import StarlingRuntime
import Synchronization

/// The program `starling`: nodes, local clusters, the simulator and the tools around them.
///
/// A custom program passes its own consensus and capabilities, and gets the same subcommands:
///
///     await StarlingProgram.main(consensus: [Rotation.self], capabilities: [Chat()])
public enum StarlingProgram {
    private struct Additions {
        var consensus: [any ConsensusPlugin.Type] = []
        var capabilities: [any Capability] = []
        var applications: [any Application] = []
    }

    private static let additions = Mutex(Additions())

    /// Runs the subcommand of the command line, and exits with its status.
    ///
    /// - Parameters:
    ///   - consensus: the types that a genesis file and `--consensus` can select, in addition to the included ones.
    ///   - capabilities: the capabilities of `node` in addition to `eth`. Their events are written to the log.
    public static func main(
        consensus: [any ConsensusPlugin.Type] = [], capabilities: [any Capability] = []
    ) async {
        await main(consensus: consensus, capabilities: capabilities, applications: [])
    }

    /// Runs the command line like the other `main`, with custom applications (docs/guides/applications.md).
    ///
    /// - Parameter applications: the applications that a genesis file can list. A genesis that this program generates
    ///   lists all of them.
    public static func main(
        consensus: [any ConsensusPlugin.Type] = [], capabilities: [any Capability] = [], applications: [any Application]
    ) async {
        allocator_use_arena_per_thread()
        // If the parent process ignored SIGCHLD, the exit statuses of child processes would be lost.
        if SignalTrap.isIgnored(SIGCHLD) { signal(SIGCHLD, SIG_DFL) }
        additions.withLock {
            $0 = Additions(consensus: consensus, capabilities: capabilities, applications: applications)
        }
        await RootCommand.runProgram()
    }

    static let name: String = ProgramName.invoked

    /// The included consensus types, and those that were passed to `main`.
    static var plugins: [any ConsensusPlugin.Type] {
        [Clique.self, QBFT.self, External.self, ProofOfWork.self] + ConsensusProgram.plugins + [ProofOfStake.self]
            + ownPlugins
    }

    /// The consensus types that were passed to `main`.
    static var ownPlugins: [any ConsensusPlugin.Type] { additions.withLock { $0.consensus } }

    /// The names of `plugins`.
    static var pluginNames: [String] { plugins.map { $0.title } }

    /// Checks the value of `--consensus`.
    static func validate(consensus: String) throws {
        guard !pluginNames.contains(consensus) else { return }
        throw ValidationError(
            "--consensus \(consensus) is unknown; this binary supports \(pluginNames.joined(separator: ", ")). "
                + "See docs/guides/extending.md to add your own")
    }

    /// Refuses proof of stake for the commands that tamper with validators' messages.
    static func requireValidatorMessages(_ consensus: String?) throws {
        guard consensus == ProofOfStake.title else { return }
        throw ValidationError("--consensus pos has no validator messages to fuzz; use '\(name) chaos --consensus pos'")
    }

    /// The namespaces of JSON-RPC, those of `plugins` included.
    static var namespaces: [String] {
        let own = plugins.compactMap { $0.methods.first?.name.prefix { $0 != "_" } }
        return RPCMethod.namespaces + [AdmissionMethods.namespace] + own.map(String.init)
    }

    static var capabilities: [any Capability] { additions.withLock { $0.capabilities } }

    static var applications: [any Application] { additions.withLock { $0.applications } }
}

struct RootCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: StarlingProgram.name,
        abstract: "A devp2p networking stack with an Ethereum execution client, local devnets and a consensus fuzzer.",
        discussion: """
            To get started, '\(StarlingProgram.name) cluster' runs four nodes on this machine, with JSON-RPC and ten funded \
            test accounts.
            """,
        version: Version.full,
        groupedSubcommands: [
            CommandGroup(name: "Main", subcommands: [NodeCommand.self, ClusterCommand.self, NewCommand.self]),
            CommandGroup(
                name: "Testing",
                subcommands: [
                    DevCommand.self, LoadCommand.self, SimulateCommand.self, FuzzCommand.self, ChaosCommand.self,
                    CompareCommand.self, ReplayCommand.self,
                ]),
            CommandGroup(
                name: "Setup",
                subcommands: [
                    GenesisCommand.self, KeyCommand.self, CredentialCommand.self, ConfigCommand.self,
                    VersionCommand.self,
                ]),
            CommandGroup(
                name: "Node operation",
                subcommands: [
                    PeersCommand.self, ValidatorsCommand.self, TransactionCommand.self, AppCommand.self,
                    DatabaseCommand.self, HistoryCommand.self, TokenCommand.self,
                ]),
            CommandGroup(
                name: "Protocol",
                subcommands: [
                    RLPxCommand.self, DiscV4Command.self, DiscV5Command.self, DNSCommand.self, ENRCommand.self,
                    TorrentCommands.self, DHTCommands.self, CIDCommand.self,
                ]),
        ])
}
