package import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
package import StarlingEngines
import StarlingFiles
package import StarlingFuzzer
import StarlingNodeCommands
import StarlingPlugins
import StarlingPrimitives

/// The external consensus plugin of `--consensus-program`, for the commands that run validators in bulk.
package struct ExternalConsensus: Sendable {
    package static let help: ArgumentHelp = ArgumentHelp(
        "Unix socket of an external consensus plugin (docs/specs/consensus-plugin.md). Implies --consensus "
            + "\(QuorumSealing.title), unless \(AuthorSealing.title) or \(DynamicSealing.title) is selected.",
        valueName: "path")

    /// The plugin's socket; nil if the option isn't set.
    package let socket: String?

    /// The fault bound that the plugin has declared; nil before `probing`, or if it declares none.
    package private(set) var declaredBound: FaultBound?

    package init(socket: String?) { self.socket = socket }

    /// The option as it appears in a command that repeats a run, with a leading space; empty if it isn't set.
    package var option: String { socket.map { " --consensus-program " + $0.shellQuoted } ?? "" }

    /// The name of the consensus that the option implies.
    package var impliedConsensus: String? { socket.map { _ in QuorumSealing.title } }

    /// Whether the validators of a consensus produce no blocks without an external plugin.
    package static func isRequired(by consensus: String) -> Bool {
        consensus == External.title || ConsensusProgram.plugins.contains { $0.title == consensus }
    }

    /// Checks that the socket is given exactly if the consensus needs one, and that the plugin can run as requested.
    package func check(_ consensus: String, inVirtualTime: Bool) throws {
        guard !inVirtualTime || consensus != External.title else {
            throw ValidationError(
                "--consensus \(consensus) is for plugins that read their own clocks, so it can't run in virtual time; use "
                    + "'\(Program.name) cluster', or --consensus \(QuorumSealing.title) with --consensus-program"
            )
        }
        guard let socket else {
            guard Self.isRequired(by: consensus) else { return }
            throw ValidationError(
                "--consensus \(consensus) needs --consensus-program; start the plugin, and pass the socket that it listens on"
            )
        }
        guard Self.isRequired(by: consensus) else {
            throw ValidationError(
                "--consensus \(consensus) doesn't use a plugin; remove --consensus-program, or use --consensus "
                    + ConsensusProgram.plugins.map { $0.title }.joined(separator: " or "))
        }
        let path: String = UserPath(socket).resolvingLinks
        guard (try? FileManager.default.attributesOfItem(atPath: path))?[.type] as? FileAttributeType == .typeSocket
        else {
            throw CleanExit.failure(
                "--consensus-program: \(socket) isn't a socket; start the plugin first, and pass the socket that it listens on"
            )
        }
    }

    /// Returns the factory of consensus engines for a run in virtual time. With a socket, each engine connects to the plugin.
    package func engineUnderTest(_ plugin: any ConsensusPlugin.Type) -> EngineUnderTest {
        var engine: EngineUnderTest = EngineUnderTest(plugin)
        guard let socket else { return engine }
        let program: LockstepPlugin = LockstepPlugin(path: socket)
        let bound: FaultBound = declaredBound ?? plugin.faultBound
        engine.faultBound = bound
        engine.isLost = { program.isLost }
        engine.driver = { genesis, key in
            var genesis: Genesis = genesis
            bound.write(to: &genesis, title: plugin.title)
            return program.driver(genesis: genesis, key: key)
        }
        return engine
    }

    /// Asks the external plugin for its fault bound, in a session of its own.
    package func probing(_ plugin: (any ConsensusPlugin.Type)?) -> ExternalConsensus {
        guard let socket, let plugin else { return self }
        var probed: ExternalConsensus = self
        probed.declaredBound = LockstepPlugin(path: socket).faultBound(as: plugin)
        return probed
    }
}

extension ClusterCommand {
    /// The fault bound that the nodes' external plugin declares, for a new genesis.
    func declaredFaultBound(of consensus: String?) throws -> FaultBound? {
        guard let consensus, ExternalConsensus.isRequired(by: consensus) else { return nil }
        let socket: String? = try NodeCommand.parse(namedNodeOptions + nodeOptions).programs.consensusPath
        return ExternalConsensus(socket: socket).probing(Program.plugins.first { $0.title == consensus }).declaredBound
    }

    /// Refuses a cluster whose validators would wait forever for an external plugin.
    func requirePlugin(of consensus: String?) throws {
        guard let consensus, ExternalConsensus.isRequired(by: consensus) else { return }
        let node: NodeCommand = try NodeCommand.parse(namedNodeOptions + nodeOptions)
        // A config file of the nodes may set the option.
        guard node.programs.consensusPath == nil, node.config.files.isEmpty else { return }
        throw ValidationError(
            "the consensus \(consensus) needs an external plugin; start it, and end this command with "
                + "'-- --consensus-program SOCKET'")
    }
}
