import ArgumentParser
package import StarlingApplications
package import StarlingDevP2P
package import StarlingEngines
import StarlingFiles
import StarlingPlugins
import Synchronization

/// The running program's name, and what a custom binary has added to it.
package enum Program {
    private struct Additions {
        var consensus: [any ConsensusPlugin.Type] = []
        var capabilities: [any Capability] = []
        var applications: [any Application] = []
    }

    private static let additions = Mutex(Additions())

    package static func extend(
        consensus: [any ConsensusPlugin.Type], capabilities: [any Capability], applications: [any Application]
    ) {
        additions.withLock {
            $0 = Additions(consensus: consensus, capabilities: capabilities, applications: applications)
        }
    }

    package static let name: String = ProgramName.invoked

    /// The included consensus types, and those that were passed to `StarlingProgram.main`.
    package static var plugins: [any ConsensusPlugin.Type] {
        [Clique.self, QBFT.self, External.self, ProofOfWork.self] + ConsensusProgram.plugins + [ProofOfStake.self]
            + ownPlugins
    }

    /// The consensus types that were passed to `StarlingProgram.main`.
    package static var ownPlugins: [any ConsensusPlugin.Type] { additions.withLock { $0.consensus } }

    /// The names of `plugins`.
    package static var pluginNames: [String] { plugins.map { $0.title } }

    /// Checks the value of `--consensus`.
    package static func validate(consensus: String) throws {
        guard !pluginNames.contains(consensus) else { return }
        throw ValidationError(
            "--consensus \(consensus) is unknown; this binary supports \(pluginNames.joined(separator: ", ")). "
                + "See docs/guides/extending.md to add your own")
    }

    /// Refuses proof of stake for the commands that tamper with validators' messages.
    package static func requireValidatorMessages(_ consensus: String?) throws {
        guard consensus == ProofOfStake.title else { return }
        throw ValidationError("--consensus pos has no validator messages to fuzz; use '\(name) chaos --consensus pos'")
    }

    package static var capabilities: [any Capability] { additions.withLock { $0.capabilities } }

    package static var applications: [any Application] { additions.withLock { $0.applications } }
}
