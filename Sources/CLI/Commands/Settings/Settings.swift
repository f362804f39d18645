import ArgumentParser
import Logging

/// A subcommand's merged settings. Precedence: command-line flags, environment variables, config files.
struct Settings {
    let table: OptionTable
    /// The effective settings, in order of precedence.
    private(set) var settings: [Setting] = []
    private(set) var errors: [SettingError] = []
    private(set) var warnings: [String]
    private let commandLine: CommandLineSettings

    /// - Parameter arguments: the arguments after the subcommand's name.
    init(_ table: OptionTable, arguments: [String], environment: [String: String]) {
        let variables: SettingVariables = SettingVariables(environment, table)
        (self.table, commandLine, warnings) = (table, CommandLineSettings(arguments, table), variables.warnings)
        errors = variables.errors
        var layers: [[Setting]] = [commandLine.settings, variables.settings]
        let paths: [[String]] = layers.map { $0.filter { $0.option.name == ConfigOptions.name }.flatMap(\.texts) }
        for path in (paths.first { !$0.isEmpty } ?? []).reversed() {
            let file: SettingsFile = SettingsFile(path, table)
            layers.append(file.settings)
            errors += file.errors
        }
        var overridden: Set<String> = [ConfigOptions.name]
        for layer in layers {
            let effective: [Setting] = layer.filter { !overridden.contains($0.option.name) }
            settings += effective
            overridden.formUnion(effective.flatMap(\.overriddenNames))
        }
        let given = Set(layers.joined().flatMap(\.overriddenNames))
        for (name, option) in variables.empty where !given.contains(option.name) {
            if option.restricts {
                let problem = "it is empty, which would turn off --\(option.name); give it a value, or unset it"
                errors.append(SettingError(source: .variable(name), problem: problem))
            } else {
                warnings.append("\(name) is empty, so it has no effect.")
            }
        }
    }

    /// The command line that is equivalent to the merged settings.
    private var arguments: [String] {
        [table.name] + settings.filter { $0.source != .commandLine }.flatMap(\.arguments) + commandLine.arguments
    }

    /// Parses and validates the merged settings.
    ///
    /// - Throws: `SettingErrors` if a config file or environment variable is invalid, and ArgumentParser's error if the command line is.
    func command() throws -> any ParsableCommand {
        guard errors.isEmpty else { throw SettingErrors(errors: errors) }
        do {
            return try RootCommand.parseCommandLine(arguments)
        } catch {
            let message = RootCommand.message(for: error)
            guard let culprit = culprit(message), culprit.source != .commandLine else { throw error }
            throw SettingErrors(errors: [SettingError(source: culprit.source, problem: message)])
        }
    }

    /// Adds all errors to `errors`, by removing each invalid setting and parsing again.
    ///
    /// - Parameter review: further checks for a command that ArgumentParser accepts.
    mutating func collectErrors(_ review: (any ParsableCommand) throws -> Void) {
        while true {
            do {
                try review(try RootCommand.parseCommandLine(arguments))
                return
            } catch {
                // This is slow, because ArgumentParser also renders the whole help.
                let message = RootCommand.message(for: error)
                let culprit = culprit(message)
                errors.append(SettingError(source: culprit?.source, problem: message))
                guard let culprit, culprit.source != .commandLine else { return }
                settings.removeAll { $0 == culprit }
            }
        }
    }

    /// Returns the setting that an error message is about: the first option that it names, or else one whose value it quotes.
    private func culprit(_ message: String) -> Setting? {
        for name in message.matches(of: /--([a-z0-9-]+(?:\.[a-z0-9-]+)*)/).map({ String($0.1) }) {
            if let setting = settings.first(where: { $0.option.names.contains(name) || $0.option.inverseName == name })
            {
                return setting
            }
        }
        return settings.first { setting in setting.texts.contains { $0.count > 2 && message.contains($0) } }
    }
}

/// The errors in config files and environment variables.
struct SettingErrors: Error, CustomStringConvertible {
    let errors: [SettingError]

    var description: String { errors.map(\.description).joined(separator: "\n") }
}

extension RootCommand {
    /// Parses the command line, merged with config files and environment variables if the subcommand reads them.
    ///
    /// - Throws: the errors of `Settings.command`.
    static func parse(_ arguments: [String], environment: [String: String]) throws -> any ParsableCommand {
        if arguments.first == DevCommand.configuration.commandName { try AnvilFlags.check(arguments) }
        var arguments = try GethFlags.replace(in: FormerNames.replace(in: arguments))
        if arguments.first == NodeCommand.configuration.commandName, arguments.contains("-h") {
            throw CleanExit.message(NodeCommand.shortHelp)
        }
        if arguments.first == ClusterCommand.configuration.commandName {
            let others = ClusterCommand.configuration.subcommands.filter { $0 != ClusterCommand.Up.self }.map {
                $0._commandName
            }
            if arguments.prefix(while: { $0 != "--" }).contains("-h"), Set(arguments).isDisjoint(with: others),
                UnknownCommand(in: arguments) == nil
            {
                throw CleanExit.message(ClusterCommand.shortHelp)
            }
            arguments = try InheritedOptions.check(arguments)
        }
        let needsSettings =
            SettingVariables.areSet(in: environment)
            || arguments.contains {
                $0.hasPrefix("--\(ConfigOptions.name)") || $0.hasSuffix("=true") || $0.hasSuffix("=false")
            }
        guard needsSettings, let name = arguments.first, let table = OptionTable.named(name),
            !CommandLineSettings(Array(arguments.dropFirst()), table).requestsHelp
        else { return try parseCommandLine(arguments) }
        let settings: Settings = Settings(table, arguments: Array(arguments.dropFirst()), environment: environment)
        // A node logs the warnings, so that all of its output has the log's format.
        var log: Logger?
        defer {
            for warning in settings.warnings {
                if let log { log.warning("\(warning)") } else { warn(warning) }
            }
        }
        let command: any ParsableCommand = try settings.command()
        log = (command as? NodeCommand)?.log.makeLog().logger
        SettingVariables.remove(from: environment, table)
        return command
    }

    /// Parses a valid `node` command line directly, and any other through the root command, which also reports the errors.
    ///
    /// ArgumentParser reflects on a command's options four times through the root command, but only twice directly. Reflection is
    /// a large part of a node's startup time.
    static func parseCommandLine(_ arguments: [String]) throws -> any ParsableCommand {
        if arguments.first == NodeCommand.configuration.commandName,
            let node = try? NodeCommand.parseAsRoot(Array(arguments.dropFirst())) as? NodeCommand
        {
            return node
        }
        // ArgumentParser would ignore the mistyped word, and show its parent's help.
        if arguments.contains(where: ["-h", "--help", "help"].contains), let unknown = UnknownCommand(in: arguments) {
            throw unknown
        }
        do {
            let isCluster = arguments.first == ClusterCommand.configuration.commandName
            return try parseAsRoot(isCluster ? TrailingOptions.replace(in: arguments) : arguments)
        } catch {
            throw UnknownCommand(in: arguments) ?? error
        }
    }
}
