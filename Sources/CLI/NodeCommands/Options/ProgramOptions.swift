package import ArgumentParser
import StarlingCommandSupport
import StarlingEngines
import StarlingEthRuntime
import StarlingExecution
import StarlingPlugins

/// The options for external execution and consensus plugins (docs/guides/plugins.md).
package struct ProgramOptions: ParsableArguments {
    @Option(
        "executor", value: "path",
        help: "Unix socket of an external plugin that executes transactions instead of the built-in EVM, such as "
            + "Examples/contracts/executor.py.", completion: .file())
    var executorPath: String?

    @Option(
        "consensus-program", value: "path",
        help: "Unix socket of an external consensus plugin, such as Examples/consensus-program. For chains with "
            + "the consensus \(Self.consensusNames).", completion: .file())
    package var consensusPath: String?

    /// The names of the consensus implementations that need an external plugin, for messages.
    static var consensusNames: String {
        ConsensusProgram.plugins.map { $0.title }.joined(separator: ", ") + " or " + ConsensusProgram.consensus
    }

    package init() {}

    /// A warning if a validator lacks the external plugin that its consensus needs.
    func warning(for consensus: any ConsensusDriver) -> String? {
        guard consensusPath == nil, consensus is any ProgramPlugin, consensus.producer != nil else { return nil }
        return "this validator neither proposes nor votes without --consensus-program"
    }

    /// The executor of `--executor`, or the node's own.
    func executor() throws(SetupError) -> any BlockExecutor { try Self.executor(at: executorPath) }

    /// The executor that listens on a socket; without a path, the node's own.
    static func executor(at path: String?) throws(SetupError) -> any BlockExecutor {
        guard let path else { return EVMExecutor.timed }
        let executor = SocketExecutor(path: path)
        do throws(ExecutionError) {
            try executor.probe()
        } catch {
            throw SetupError("--executor: \(error); start the plugin first")
        }
        return executor
    }
}
