import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingNodeCommands

/// The `config` command, which validates and prints configurations.
struct ConfigCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config", abstract: "Validate and print options from config files and environment variables.",
        discussion: """
            'node', 'cluster' and 'dev' read options from --config FILE and from environment variables such as \
            STARLING_HTTP_PORT. Precedence: command-line flags, environment variables, config files, defaults.
            """,
        subcommands: [Check.self, Print.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Report errors in config files and environment variables.",
            discussion:
                "Exits with 0 if the configuration is valid, and with 1 otherwise. It writes no file and starts no node."
        )

        @Argument(
            help: "Config files. Default: \(SettingsFile.ofOperator), if it exists.",
            completion: .file())
        var file: [String] = []

        @Option(
            name: .customLong("for"),
            help: ArgumentHelp("Subcommand that the files configure: \(ConfigCommand.names).", valueName: "subcommand"),
            completion: .list(OptionTable.names))
        var subcommand = "node"

        func run() throws {
            let files = file.isEmpty ? SettingsFile.ofService : file
            let settings = try ConfigCommand.settings(
                subcommand, typed: files.flatMap { ["--\(ConfigOptions.name)", $0] })
            let sources = Set(settings.settings.map(\.source.name)).union(files).sorted()
            let count = counted(settings.settings.count, "option")
            print(
                sources.isEmpty
                    ? "no config file or environment variable sets an option; pass a file to check"
                    : "valid: \(count) in \(sources.joined(separator: ", "))")
        }
    }

    struct Print: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the effective configuration, with the source of each value.",
            usage: """
                \(Program.name) config print [<subcommand>] [<options> ...]
                \(Program.name) config print --template [<subcommand>]
                """,
            discussion: """
                Put 'config print' in front of the subcommand that you would run. The output is a valid file for \
                --config, with the private key omitted.
                """)

        @Flag(help: "Print a commented template with all options.")
        var template = false

        @Argument(
            parsing: .captureForPassthrough,
            help: ArgumentHelp(
                "The subcommand, \(ConfigCommand.names), with its options. Default: node.", valueName: "subcommand"))
        var words: [String] = []

        func run() throws {
            let name = words.first.flatMap { $0.hasPrefix("-") ? nil : $0 }
            let typed = Array(words.dropFirst(name == nil ? 0 : 1))
            guard !typed.contains("--help") else { throw CleanExit.helpRequest(self) }
            guard !template else {
                return print(SettingsText.template(try ConfigCommand.table(name ?? "node")), terminator: "")
            }
            let settings = try ConfigCommand.settings(name ?? "node", typed: typed)
            print(SettingsText.current(settings), terminator: "")
        }
    }

    private static let names = OptionTable.names.joined(separator: ", ")

    private static func table(_ name: String) throws -> OptionTable {
        guard let table = OptionTable.named(name) else {
            throw ValidationError("'\(name)' doesn't read config files; use one of \(names)")
        }
        return table
    }

    /// Returns the settings that a subcommand would start with. If any is invalid, prints all errors and throws.
    private static func settings(_ name: String, typed: [String]) throws -> Settings {
        let tokens = try RootCommand.resolvingAliases(in: [name] + typed)
        let commandLine = CommandLineSettings(tokens.dropFirst(), try table(name))
        var settings = Settings(commandLine, environment: ProcessInfo.processInfo.environment)
        for warning in settings.warnings { warn(warning) }
        settings.collectErrors { command in
            if let node = command as? NodeCommand { try NodeSetup.review(node) }
        }
        guard settings.errors.isEmpty else {
            throw CleanExit.failure(
                settings.errors.sorted { $0.line < $1.line }.map(\.description).joined(separator: "\n"))
        }
        return settings
    }
}
