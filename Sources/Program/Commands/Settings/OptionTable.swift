import ArgumentParser
import Foundation

/// The options of a subcommand that runs for long, by the keys of files and the names of variables. They are those that
/// ArgumentParser knows, so an option has all forms as soon as it is declared.
struct OptionTable {
    /// The subcommands that take settings from files and variables.
    static let commands: [any ParsableCommand.Type] = [NodeCommand.self, ClusterCommand.self, DevCommand.self]

    /// Their names.
    static var names: [String] { commands.compactMap { $0.configuration.commandName } }

    let command: any ParsableCommand.Type
    let options: [ProgramOption]
    /// An option, and whether this name turns it off.
    typealias Entry = (option: ProgramOption, isOpposite: Bool)
    private let entries: [String: Entry]
    private let variables: [String: Entry]

    var name: String { command.configuration.commandName ?? "" }

    init(_ command: any ParsableCommand.Type) {
        let description = try? JSONDecoder().decode(Description.self, from: Data(command._dumpHelp().utf8))
        self.command = command
        options = Self.options(description?.command.arguments ?? [])
        var entries: [String: Entry] = [:]
        for option in options { for (key, isOpposite) in option.keys { entries[key] = (option, isOpposite) } }
        self.entries = entries
        variables = Dictionary(entries.map { (ProgramOption.variable($0), $1) }) { first, _ in first }
    }

    /// The table of a subcommand by its name.
    init?(named name: String) {
        guard let command = Self.commands.first(where: { $0.configuration.commandName == name }) else { return nil }
        self.init(command)
    }

    /// Finds the option of a key, such as `http.port` or `no-http`.
    func entry(_ key: String) -> Entry? { entries[key] }

    func entry(variable: String) -> Entry? { variables[variable] }

    /// Finds the option of a name on the command line, where `http.enabled` is none.
    func entry(typed name: String) -> Entry? {
        entries[name].flatMap { $0.isOpposite || $0.option.names.contains(name) ? $0 : nil }
    }

    /// The sentence about a key or variable that the subcommand doesn't know.
    func unknown(_ key: String, nearest: String?) -> String {
        let start = "\(key) is not an option of '\(StarlingProgram.name) \(name)'"
        if let nearest { return start + "; did you mean \(nearest)?" }
        let others = Self.commands.lazy.map { OptionTable($0) }
        let owner = others.first { $0.entry(key) != nil || $0.entry(variable: key) != nil }
        return start + (owner.map { "; it belongs to '\($0.name)'." } ?? ".")
    }

    /// The key that is most like a wrong one; nil if none is.
    func nearestKey(to key: String) -> String? { Self.nearest(to: key, among: entries.keys.map(\.self)) }

    func nearestVariable(to name: String) -> String? {
        // Without the prefix, which all have.
        func own(_ name: String) -> String { String(name.dropFirst(SettingVariables.prefix.count)) }
        return Self.nearest(to: own(name), among: variables.keys.map(own)).map { SettingVariables.prefix + $0 }
    }

    private static func nearest(to word: String, among names: [String]) -> String? {
        // Other separators are no mistake that a reader would see.
        func plain(_ text: String) -> [Character] { text.lowercased().map { ".-_".contains($0) ? "-" : $0 } }
        let best = names.sorted().map { (name: $0, distance: distance(plain($0), plain(word))) }
            .min { $0.distance < $1.distance }
        return best.flatMap { $0.distance <= max(1, word.count / 4) ? $0.name : nil }
    }

    /// The number of characters to insert, remove or replace (Levenshtein).
    private static func distance(_ first: [Character], _ second: [Character]) -> Int {
        var row = Array(0...second.count)
        for (index, character) in first.enumerated() {
            var diagonal = row[0]
            row[0] = index + 1
            for (column, other) in second.enumerated() {
                let changed = diagonal + (character == other ? 0 : 1)
                diagonal = row[column + 1]
                row[column + 1] = min(changed, diagonal + 1, row[column] + 1)
            }
        }
        return row[second.count]
    }

    // MARK: What ArgumentParser says

    /// What `--experimental-dump-help` prints.
    private struct Description: Decodable {
        struct Command: Decodable { let arguments: [Argument]? }

        let command: Command
    }

    private struct Argument: Decodable {
        struct Name: Decodable { let kind, name: String }

        let kind: String
        let names: [Name]?
        let preferredName: Name?
        let shouldDisplay, isRepeating: Bool
        let valueName, defaultValue, abstract, sectionTitle: String?
    }

    private static func options(_ arguments: [Argument]) -> [ProgramOption] {
        let notSettings: Set<String> = ["help", "version"]
        var options: [ProgramOption] = []
        for argument in arguments where argument.shouldDisplay && argument.kind != "positional" {
            let names = (argument.names ?? []).filter { $0.kind == "long" }.map(\.name)
            guard let name = argument.preferredName?.name ?? names.first, !notSettings.contains(name) else { continue }
            let isFlag = argument.kind == "flag"
            // The second name of a flag with two is a flag of its own there.
            if isFlag, let last = options.last, last.isFlag, name == "no-" + last.name {
                options[options.count - 1].opposite = name
                continue
            }
            options.append(
                ProgramOption(
                    names: [name] + names.filter { $0 != name }, isFlag: isFlag, isRepeating: argument.isRepeating,
                    valueName: argument.valueName ?? "", defaultValue: argument.defaultValue,
                    help: argument.abstract ?? "", section: argument.sectionTitle))
        }
        let tables = Set(
            options.flatMap(\.names).compactMap { $0.split(separator: ".").dropLast().first.map(String.init) })
        for index in options.indices { options[index].hasTable = tables.contains(options[index].name) }
        return options
    }
}
