import CAllocator
import CHostLookups
import CResolver
import Foundation
public import StarlingApplications
import StarlingCommandSupport
public import StarlingDevP2P
public import StarlingEngines
import StarlingRuntime

/// The program `starling`: nodes, local clusters, the simulator and the tools around them.
///
/// A custom program passes its own consensus and capabilities, and gets the same subcommands:
///
///     await StarlingProgram.main(consensus: [Rotation.self], capabilities: [Chat()])
public enum StarlingProgram {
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
        host_lookups_redirect(starling_resolver_addresses)
        // If the parent process ignored SIGCHLD, the exit statuses of child processes would be lost.
        if SignalTrap.isIgnored(SIGCHLD) { signal(SIGCHLD, SIG_DFL) }
        Program.extend(consensus: consensus, capabilities: capabilities, applications: applications)
        await RootCommand.runProgram()
    }
}
