/// An option of a subcommand, with its names on the command line, in config files and in the environment.
///
/// `OptionDeclarations` derives it from the option's `@Option` or `@Flag` declaration.
package struct OptionDefinition: Hashable {
    /// The start of the names of environment variables.
    package static let variablePrefix: String = "STARLING_"

    /// The type of an option's value, with its default. A default is nil if there is none, or if it depends on other options.
    package enum Kind: Hashable {
        /// A Boolean. Its inverse name, such as `no-http`, turns it off.
        case flag(default: Bool, inverseName: String?)
        case single(default: String?)
        /// A list with one occurrence of the option per element.
        case repeated
    }

    /// The long names without dashes, the preferred one first: `http.port`.
    package let names: [String]
    package let kind: Kind
    /// The placeholder for the value in `--help`, such as `port`.
    package let valueName: String
    package let help: String
    /// Whether the option restricts access. An empty or misspelled environment variable is then an error.
    package var restricts: Bool = false
    /// The title of the option's section in `--help`.
    package var section: String?
    /// Whether other options begin with this name and a dot. TOML doesn't allow a key to be both a value and a table.
    var hasTable: Bool = false

    package var name: String { names[0] }
    package var inverseName: String? { if case .flag(_, let name) = kind { name } else { nil } }
    package var isFlag: Bool { if case .flag = kind { true } else { false } }
    package var isRepeated: Bool { kind == .repeated }
    /// Whether one argument is a list. Its value name ends with a comma and an ellipsis: `enode,…`.
    package var isCommaSeparated: Bool { valueName.hasSuffix(",…") }
    /// Whether the value is a path, in which a leading `~` is expanded.
    package var isPath: Bool { ["file", "directory", "path"].contains(valueName) }
    /// Whether the value must never be printed.
    package func isSecret(_ value: String) -> Bool {
        name == "nodekeyhex" || name == "mnemonic" || name == "proxy" && value.contains("@")
    }

    /// The preferred config file key. An option that shares its name with a table is a key in that table: `discovery.version`.
    package var key: String { hasTable ? "\(name).\(isFlag ? "enabled" : valueName)" : name }

    /// All config file keys, and whether each is the flag's inverse.
    var keys: [(key: String, isInverse: Bool)] {
        (Set(names + [key]).sorted().map { ($0, false) }) + (inverseName.map { [($0, true)] } ?? [])
    }

    /// Returns the environment variable for a key: `STARLING_HTTP_PORT`.
    static func variable(_ key: String) -> String {
        variablePrefix + String(key.uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
    }

    /// Returns the command-line arguments that give the option these values.
    package func arguments(_ values: [String]) -> [String] {
        // ArgumentParser treats `--name=` as an option without a value.
        values.flatMap { $0.isEmpty ? ["--\(name)", ""] : ["--\(name)=\($0)"] }
    }
}
