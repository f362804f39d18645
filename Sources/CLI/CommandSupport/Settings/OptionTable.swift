package import ArgumentParser

/// A subcommand's options, indexed by long name, config file key and environment variable.
package struct OptionTable {
    /// An option, and whether the name that was looked up is the flag's inverse.
    package typealias Entry = (option: OptionDefinition, isInverse: Bool)

    package let name: String
    package private(set) var options: [OptionDefinition]
    private var entries: [String: Entry] = [:]
    private var variables: [String: Entry] = [:]

    /// Whether the subcommand accepts a key or an environment variable.
    package func accepts(_ key: String) -> Bool { entries[key] != nil || variables[key] != nil }

    package init(_ command: any ParsableCommand.Type) {
        name = command.configuration.commandName ?? ""
        options = OptionDeclarations.options(of: command)
        let tables: Set<Substring> = Set(
            options.flatMap(\.names).compactMap { $0.split(separator: ".").dropLast().first })
        for index in options.indices { options[index].hasTable = tables.contains(options[index].name[...]) }
        for option in options {
            for (key, isInverse) in option.keys {
                entries[key] = (option, isInverse)
                variables[OptionDefinition.variable(key)] = (option, isInverse)
            }
        }
    }

    /// Looks up a config file key, such as `http.port` or `no-http`.
    package func entry(_ key: String) -> Entry? { entries[key] }

    package func entry(variable: String) -> Entry? { variables[variable] }

    /// Looks up a command-line name. Keys such as `http.enabled` exist only in config files and the environment.
    package func entry(longName name: String) -> Entry? {
        entries[name].flatMap { $0.isInverse || $0.option.names.contains(name) ? $0 : nil }
    }

    /// Returns the key that is closest to a misspelled one, or nil if none is close.
    package func nearestKey(to key: String) -> String? { Spelling.nearest(to: key, among: entries.keys.map(\.self)) }

    /// Returns the variable of a matching option that an unknown variable clearly means: apart from separators, it is one typo
    /// away, or contains the option's name.
    package func variable(meantBy name: String, where matches: (OptionDefinition) -> Bool) -> String? {
        func words(_ name: String) -> [String] {
            name.dropFirst(OptionDefinition.variablePrefix.count).uppercased().split { "._-".contains($0) }.map(
                String.init)
        }
        let given: [String] = words(name)
        let runs = Set<String>(
            given.indices.flatMap { start in given.indices[start...].map { given[start...$0].joined() } })
        // The longest names come first, because ACCOUNTS_ALLOWLIST contains ALLOWLIST.
        let candidates: [String] = variables.filter { matches($0.value.option) }.keys.sorted {
            ($1.count, $0) < ($0.count, $1)
        }
        return candidates.first { Spelling.isTypo(given.joined(), of: words($0).joined()) }
            ?? candidates.first { runs.contains(words($0).joined()) }
            // The last word of a name suffices if it is distinctive, like JWTSECRET and unlike API.
            ?? candidates.first { given.count == 1 && given[0].count >= 8 && words($0).last == given[0] }
    }

    package func nearestVariable(to name: String) -> String? {
        // The common prefix would make all names look similar.
        func own(_ name: String) -> String { String(name.dropFirst(OptionDefinition.variablePrefix.count)) }
        return Spelling.nearest(to: own(name), among: variables.keys.map(own)).map {
            OptionDefinition.variablePrefix + $0
        }
    }
}
