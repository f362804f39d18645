import ArgumentParser
import StarlingCommandSupport

/// A subcommand's merged settings. Precedence: command-line flags, environment variables, config files.
struct Settings {
    /// The effective settings, in order of precedence.
    private(set) var settings: [Setting] = []
    private(set) var errors: [SettingError] = []
    private(set) var warnings: [String]
    private let commandLine: CommandLineSettings

    var table: OptionTable { commandLine.table }

    init(_ commandLine: CommandLineSettings, environment: [String: String]) {
        let table = commandLine.table
        let variables = SettingVariables(environment, table)
        self.commandLine = commandLine
        warnings = variables.warnings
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
            if option.isProtective {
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
