import ArgumentParser
import StarlingCommandSupport

/// The error for an unknown subcommand, with suggestions.
struct UnknownCommand: Error, CustomStringConvertible {
    let description: String

    /// Returns nil if the command line begins with valid commands.
    init?(in arguments: [String]) {
        var path = Program.name
        var choices = RootCommand.configuration.subcommands
        for word in arguments.prefix(while: { !$0.hasPrefix("-") }) where word != "help" && !choices.isEmpty {
            guard let command = choices.first(where: { $0._commandName == word }) else {
                let meant = Self.suggestions(for: word, among: choices).map { "'\(path) \($0)'" }
                description =
                    "Error: '\(word)' is not a command of '\(path)'."
                    + (meant.isEmpty ? "" : " Did you mean \(meant.joined(separator: " or "))?")
                    + "\n  See '\(path) --help' for the list of commands."
                return
            }
            path += " " + word
            choices = command.configuration.subcommands
        }
        return nil
    }

    private static func suggestions(for word: String, among commands: [any ParsableCommand.Type]) -> [String] {
        let parents = commands.filter { $0.configuration.subcommands.contains { $0._commandName == word } }
        guard parents.isEmpty else { return parents.map { "\($0._commandName) \(word)" } }
        let names = commands.map { $0._commandName }
        if let nearest = Spelling.nearest(to: word, among: names) { return [nearest] }
        return word.count < 2 ? [] : names.filter { $0.hasPrefix(word) || word.hasPrefix($0) }
    }
}
