import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingJSONRPC
import StarlingLabCommands
import StarlingNodeCommands
import StarlingToolCommands

struct RootCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: Program.name,
        abstract: "A devp2p networking stack with an Ethereum execution client, local devnets and a consensus fuzzer.",
        discussion: """
            To get started, '\(Program.name) cluster' runs four nodes on this machine, with JSON-RPC and ten funded \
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
                    PeersCommand.self, TraceCommand.self, ValidatorsCommand.self, TransactionCommand.self,
                    AppCommand.self,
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

extension RootCommand {
    /// Runs the subcommand, and exits with its status. Error messages quote the user's input, which may have been
    /// pasted from an untrusted source.
    static func runProgram() async {
        do {
            try checkArgumentEncoding()
            var command = try parse(
                Array(CommandLine.arguments.dropFirst()), environment: ProcessInfo.processInfo.environment)
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
        } catch  where error is SettingErrors || error is UnknownCommand {
            OutputDescriptor.standardError.writeLine(redactingURLs(in: "\(error)"))
            // As for a wrong option on the command line.
            Foundation.exit(ExitCode.validationFailure.rawValue)
        } catch let error as ValidationError {
            // It doesn't come from the parser, so ArgumentParser would add the root command's usage, which doesn't help.
            OutputDescriptor.standardError.writeLine(
                "Error: \(error)\n  Add --help to the command for more information.")
            Foundation.exit(ExitCode.validationFailure.rawValue)
        } catch {
            var text = fullMessage(for: error)
            if CommandLine.arguments.contains(where: { $0.hasPrefix("--generate-completion-script") }) {
                text = Completions.repairingFishScript(text)
            }
            let status = exitCode(for: error)
            if !text.isEmpty {
                let output = status.isSuccess ? OutputDescriptor.standardOutput : .standardError
                output.writeLine(status == .validationFailure ? redactingURLs(in: text) : text)
            }
            Foundation.exit(status.rawValue)
        }
    }

    /// Swift replaces the invalid bytes of an argument, so a path that isn't UTF-8 would name another file.
    private static func checkArgumentEncoding() throws(ValidationError) {
        for index in 1..<max(1, Int(CommandLine.argc)) {
            guard let argument = CommandLine.unsafeArgv[index], String(validatingCString: argument) == nil else {
                continue
            }
            throw ValidationError("argument \(index) isn't UTF-8; if it is a path, rename it or use a symbolic link")
        }
    }

    /// The parser quotes a misplaced argument, which may be an RPC URL with an API key.
    private static func redactingURLs(in message: String) -> String {
        let urls: [Substring] = CommandLine.arguments.compactMap { $0.firstMatch(of: /(?:http|ws)s?:\/\/.+/)?.output }
        return urls.sorted { $0.count > $1.count }.reduce(message) { $0.replacing($1, with: URL.redacting(String($1))) }
    }
}
