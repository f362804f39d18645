import ArgumentParser
import StarlingApplications
import StarlingBlocks
import StarlingCommandSupport
import StarlingExecution
import StarlingGenesis
import StarlingPlugins
import StarlingPrimitives

/// The `--application` option, for applications that run as external plugins (docs/guides/applications.md).
package struct ApplicationOptions: ParsableArguments {
    @Option(
        "application", value: "name@path",
        help: "Application that runs as an external plugin, with its Unix socket; see "
            + "Examples/application-program. Can be repeated.")
    var given: [String] = []

    private var programs: [(name: String, path: String)] {
        given.map { text in
            let name = text.prefix { $0 != "@" }
            return (String(name), String(text.dropFirst(name.count + 1)))
        }
    }

    /// The applications that a generated genesis lists: the external ones, and those built into this binary.
    package var names: [String] { Set(programs.map(\.name) + Program.applications.map(\.name)).sorted() }

    func validate() throws {
        for (text, program) in zip(given, programs) {
            guard !program.path.isEmpty else {
                throw ValidationError("--application \(text): use NAME@PATH, such as names@/run/names.sock")
            }
            guard Address(application: program.name) != nil else {
                throw ValidationError("--application: \(ApplicationSetupError.invalidName(program.name))")
            }
            guard programs.count(where: { $0.name == program.name }) == 1 else {
                throw ValidationError("--application: \(program.name) is given twice")
            }
        }
    }

    /// Returns an executor that combines `contracts` with the applications that the genesis lists. An external plugin
    /// replaces the built-in application of the same name.
    func executor(of genesis: Genesis, beside contracts: any BlockExecutor) throws(SetupError) -> any BlockExecutor {
        let named = genesis.applications
        var applications: [any Application] = []
        for (name, path) in programs {
            guard named.contains(name) else {
                throw SetupError(
                    """
                    --application \(name): the genesis doesn't list this application; create one that does with \
                    '\(Program.name) genesis new --application \(name)'
                    """
                )
            }
            let application = SocketApplication(name: name, path: path)
            do throws(ApplicationError) {
                try application.probe()
            } catch {
                throw SetupError("--application \(name): \(error); start its plugin first")
            }
            applications.append(application)
        }
        guard !named.isEmpty, let contracts = contracts as? any ContractExecutor else { return contracts }
        do throws(ApplicationSetupError) {
            return try ApplicationExecutor(
                applications + Program.applications, genesis: genesis, contracts: contracts)
        } catch {
            guard case .missing(let name) = error else { throw SetupError("\(error)") }
            throw SetupError(
                "\(error): use a binary that includes it, or pass its socket with --application \(name)@PATH")
        }
    }
}

extension NodeCommand {
    /// The executor of `--executor` or the node's own, with the applications of the network.
    func executor(of network: NetworkDefinition) throws(SetupError) -> any BlockExecutor {
        try self.network.applications.executor(of: network.genesis, beside: try programs.executor())
    }
}
