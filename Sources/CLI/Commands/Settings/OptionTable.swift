import ArgumentParser

/// A subcommand's options, indexed by long name, config file key and environment variable.
struct OptionTable {
    /// An option, and whether the name that was looked up is the flag's inverse.
    typealias Entry = (option: OptionDefinition, isInverse: Bool)

    /// The subcommands that read config files and environment variables.
    private static let commands: [any ParsableCommand.Type] = [NodeCommand.self, ClusterCommand.self, DevCommand.self]

    /// The names of the subcommands that have a table.
    static var names: [String] { commands.compactMap { $0.configuration.commandName } }

    /// The tables of all those subcommands, built on first use.
    static let all: Result<[OptionTable], OptionTableError> = Result { () throws(OptionTableError) in
        var tables: [OptionTable] = []
        for command in commands { tables.append(try OptionTable(command)) }
        let owners: [String: String] = Dictionary(
            tables.flatMap { table in [table.entries.keys, table.variables.keys].joined().map { ($0, table.name) } }
        ) { first, _ in first }
        for index in tables.indices { tables[index].owners = owners }
        return tables
    }

    let name: String
    private(set) var options: [OptionDefinition]
    private var entries: [String: Entry] = [:]
    private var variables: [String: Entry] = [:]
    /// The first subcommand that accepts each key or environment variable.
    private(set) var owners: [String: String] = [:]

    /// Returns a subcommand's table, or nil if the subcommand reads no config files.
    static func named(_ name: String) throws(OptionTableError) -> OptionTable? {
        names.contains(name) ? try all.get().first { $0.name == name } : nil
    }

    init(_ command: any ParsableCommand.Type) throws(OptionTableError) {
        name = command.configuration.commandName ?? ""
        options = try HelpDump.options(of: name, in: HelpDump.json(of: command))
        let tables: Set<Substring> = Set(
            options.flatMap(\.names).compactMap { $0.split(separator: ".").dropLast().first })
        for index in options.indices { options[index].hasTable = tables.contains(options[index].name[...]) }
        for option in options {
            for (key, isInverse) in option.keys {
                let variable: String = OptionDefinition.variable(key)
                if let other = variables[variable], other != (option, isInverse) {
                    throw .conflict(variable: variable, other.option.name, option.name)
                }
                entries[key] = (option, isInverse)
                variables[variable] = (option, isInverse)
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
        return start + (owners[key].map { "; it belongs to '\($0)'." } ?? ".")
    }

    /// Returns the key that is closest to a misspelled one, or nil if none is close.
    func nearestKey(to key: String) -> String? { Self.nearest(to: key, among: entries.keys.map(\.self)) }

    func nearestVariable(to name: String) -> String? {
        // The common prefix would make all names look similar.
        func own(_ name: String) -> String { String(name.dropFirst(SettingVariables.prefix.count)) }
        return Self.nearest(to: own(name), among: variables.keys.map(own)).map { SettingVariables.prefix + $0 }
    }

    private static func nearest(to word: String, among names: [String]) -> String? {
        // Ignore case and the choice of separator.
        func plain(_ text: String) -> [Character] { text.lowercased().map { ".-_".contains($0) ? "-" : $0 } }
        let best = names.sorted().map { (name: $0, distance: distance(plain($0), plain(word))) }
            .min { $0.distance < $1.distance }
        return best.flatMap { $0.distance <= max(1, word.count / 4) ? $0.name : nil }
    }

    /// Returns the Levenshtein distance.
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
}

/// A reason why an `OptionTable` can't be built. It indicates a bug in the binary, not in the user's settings.
enum OptionTableError: Error, Hashable, CustomStringConvertible {
    case unreadableDump(String)
    /// Two options have the same environment variable.
    case conflict(variable: String, String, String)

    var description: String {
        let start: String = "this binary can't read config files or environment variables: "
        return switch self {
        case .unreadableDump(let reason):
            start + "ArgumentParser's option list is unreadable (\(reason)). "
                + "Rebuild with the version of swift-argument-parser in Starling's Tools/versions"
        case .conflict(let variable, let first, let second):
            start + "--\(first) and --\(second) both map to \(variable). Rename one of them"
        }
    }
}
