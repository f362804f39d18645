import ArgumentParser
import Logging

/// All that a start is told: by the command line, by variables and by files. Each option has the value of the strongest source.
struct Settings {
    let table: OptionTable
    /// The settings that count, those of the command line first.
    private(set) var settings: [Setting] = []
    private(set) var mistakes: [SettingMistake] = []
    let warnings: [String]
    private let typed: [String]

    /// - Parameter words: what was typed after the name of the subcommand.
    init(_ table: OptionTable, typed words: [String], environment: [String: String]) {
        let typed = TypedOptions(words, table)
        let variables = SettingVariables(environment, table)
        (self.table, self.typed, warnings) = (table, typed.words, variables.warnings)
        mistakes = variables.mistakes
        var groups = [typed.settings, variables.settings]
        let named = groups.map { $0.filter { $0.option.name == ConfigOptions.name }.flatMap(\.texts) }
        for path in (named.first { !$0.isEmpty } ?? []).reversed() {
            let file = SettingsFile(path, table)
            groups.append(file.settings)
            mistakes += file.mistakes
        }
        var decided: Set = [ConfigOptions.name]
        for group in groups {
            let new = group.filter { !decided.contains($0.option.name) }
            settings += new
            decided.formUnion(new.flatMap(\.decided))
        }
    }

    /// The whole command line.
    private var words: [String] {
        [table.name] + settings.filter { $0.source != .commandLine }.flatMap(\.words) + typed
    }

    /// The subcommand with all settings.
    ///
    /// - Throws: `SettingMistakes` if a file or variable is wrong, and ArgumentParser's error if the command line is.
    func command() throws -> any ParsableCommand {
        guard mistakes.isEmpty else { throw SettingMistakes(mistakes: mistakes) }
        do {
            return try RootCommand.parseAsRoot(words)
        } catch {
            let message = RootCommand.message(for: error)
            guard let culprit = culprit(message), culprit.source != .commandLine else { throw error }
            throw SettingMistakes(mistakes: [SettingMistake(source: culprit.source, problem: message)])
        }
    }

    /// Looks for all mistakes, and not only for the first one.
    ///
    /// - Parameter review: what else is looked at in a command that ArgumentParser accepts.
    mutating func findMistakes(_ review: (any ParsableCommand) throws -> Void) {
        while true {
            do {
                try review(try RootCommand.parseAsRoot(words))
                return
            } catch {
                // ArgumentParser takes its time for it, because it makes the whole help too.
                let message = RootCommand.message(for: error)
                let culprit = culprit(message)
                mistakes.append(SettingMistake(source: culprit?.source, problem: message))
                guard let culprit, culprit.source != .commandLine else { return }
                settings.removeAll { $0 == culprit }
            }
        }
    }

    /// The setting that a message is about: the one whose option it names first, or whose value.
    private func culprit(_ message: String) -> Setting? {
        for name in message.matches(of: /--([a-z0-9-]+(?:\.[a-z0-9-]+)*)/).map({ String($0.1) }) {
            if let setting = settings.first(where: { $0.option.names.contains(name) || $0.option.opposite == name }) {
                return setting
            }
        }
        return settings.first { setting in setting.texts.contains { $0.count > 2 && message.contains($0) } }
    }
}

extension Setting {
    /// Its values as text.
    var texts: [String] {
        switch value {
        case .text(let text), .number(let text): [text]
        case .boolean: []
        case .list(let values):
            values.compactMap { if case .text(let text) = $0 { text } else { nil } }
        }
    }
}

/// What is wrong in files and variables.
struct SettingMistakes: Error, CustomStringConvertible {
    let mistakes: [SettingMistake]

    var description: String { mistakes.map(\.description).joined(separator: "\n") }
}

extension RootCommand {
    /// Parses the command line, and the settings in files and variables for the subcommands that take them.
    ///
    /// - Throws: as `Settings.command`.
    static func parse(_ words: [String], environment: [String: String]) throws -> any ParsableCommand {
        let words: [String] =
            words.first == NodeCommand.configuration.commandName ? try GethFlags.translate(words) : words
        let needsSettings =
            SettingVariables.areSet(in: environment)
            || words.contains {
                $0.hasPrefix("--\(ConfigOptions.name)") || $0.hasSuffix("=true") || $0.hasSuffix("=false")
            }
        guard needsSettings, let table = words.first.flatMap({ OptionTable(named: $0) }),
            !TypedOptions(Array(words.dropFirst()), table).asksForHelp
        else { return try node(words) ?? parseAsRoot(words) }
        let settings = Settings(table, typed: Array(words.dropFirst()), environment: environment)
        let command = Result { try settings.command() }
        // A node's log has nothing but lines of its format.
        let node = (try? command.get()) as? NodeCommand
        let log = node.map { NodeLog(verbosity: $0.verbosity, format: $0.logFormat).logger }
        for warning in settings.warnings {
            if let log { log.warning("\(warning)") } else { warn(warning) }
        }
        SettingVariables.remove(from: environment)
        return try command.get()
    }

    /// A valid command line of `node`; nil for all others, whose help and messages need the root.
    ///
    /// ArgumentParser finds a command's options by reflection: four times by way of the root, and twice without it. That is a
    /// large part of a node's start.
    private static func node(_ words: [String]) -> NodeCommand? {
        guard words.first == NodeCommand.configuration.commandName else { return nil }
        return (try? NodeCommand.parseAsRoot(Array(words.dropFirst()))) as? NodeCommand
    }
}
