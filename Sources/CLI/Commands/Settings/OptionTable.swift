import ArgumentParser

/// A subcommand's options, indexed by long name, config file key and environment variable.
struct OptionTable {
    /// An option, and whether the name that was looked up is the flag's inverse.
    typealias Entry = (option: OptionDefinition, isInverse: Bool)

    /// The subcommands that read config files and environment variables.
    private static let commands: [any ParsableCommand.Type] = [NodeCommand.self, ClusterCommand.self, DevCommand.self]

    /// The names of the subcommands that have a table.
    static var names: [String] { commands.compactMap { $0.configuration.commandName } }

    /// The tables of all those subcommands. They are built only to look up a name that the running subcommand doesn't have.
    static let all: [OptionTable] = commands.map { OptionTable($0) }

    let name: String
    private(set) var options: [OptionDefinition]
    private var entries: [String: Entry] = [:]
    private var variables: [String: Entry] = [:]

    /// Returns a subcommand's table, or nil if the subcommand reads no config files.
    static func named(_ name: String) -> OptionTable? {
        commands.first { $0.configuration.commandName == name }.map { OptionTable($0) }
    }

    /// Returns the first subcommand that accepts a key or an environment variable.
    static func owner(of key: String) -> String? {
        all.first { $0.entries[key] != nil || $0.variables[key] != nil }?.name
    }

    init(_ command: any ParsableCommand.Type) {
        name = command.configuration.commandName ?? ""
        options = OptionDeclarations.options(of: command)
        let tables: Set<Substring> = Set(
            options.flatMap(\.names).compactMap { $0.split(separator: ".").dropLast().first })
        for index in options.indices { options[index].hasTable = tables.contains(options[index].name[...]) }
        for (former, current) in FormerNames.options[name] ?? [:] {
            if let index = options.firstIndex(where: { $0.name == current }) {
                options[index].formerNames.append(former)
            }
        }
        for option in options {
            for (key, isInverse) in option.keys {
                entries[key] = (option, isInverse)
                variables[OptionDefinition.variable(key)] = (option, isInverse)
            }
        }
    }

    /// Looks up a config file key, such as `http.port` or `no-http`.
    func entry(_ key: String) -> Entry? { entries[key] }

    func entry(variable: String) -> Entry? { variables[variable] }

    /// Looks up a command-line name. Keys such as `http.enabled` exist only in config files and the environment.
    func entry(longName name: String) -> Entry? {
        entries[name].flatMap { $0.isInverse || $0.option.names.contains(name) ? $0 : nil }
    }

    /// Returns the message for an unknown key or environment variable.
    func unknown(_ key: String, nearest: String?) -> String {
        let start: String = "\(key) is not an option of '\(StarlingProgram.name) \(name)'"
        if let nearest { return start + "; did you mean \(nearest)?" }
        return start + (Self.owner(of: key).map { "; it belongs to '\($0)'." } ?? ".")
    }

    /// Returns the key that is closest to a misspelled one, or nil if none is close.
    func nearestKey(to key: String) -> String? { Spelling.nearest(to: key, among: entries.keys.map(\.self)) }

    func nearestVariable(to name: String) -> String? {
        // The common prefix would make all names look similar.
        func own(_ name: String) -> String { String(name.dropFirst(SettingVariables.prefix.count)) }
        return Spelling.nearest(to: own(name), among: variables.keys.map(own)).map { SettingVariables.prefix + $0 }
    }
}
