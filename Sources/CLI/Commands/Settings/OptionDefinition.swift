/// An option of a subcommand, with its names on the command line, in config files and in the environment.
///
/// `OptionDeclarations` derives it from the option's `@Option` or `@Flag` declaration.
struct OptionDefinition: Hashable {
    /// The type of an option's value, with its default. A default is nil if there is none, or if it depends on other options.
    enum Kind: Hashable {
        /// A Boolean. Its inverse name, such as `no-http`, turns it off.
        case flag(default: Bool, inverseName: String?)
        case single(default: String?)
        /// A list with one occurrence of the option per element.
        case repeated
    }

    /// The long names without dashes, the preferred one first: `http.port`.
    let names: [String]
    let kind: Kind
    /// The placeholder for the value in `--help`, such as `port`.
    let valueName: String
    let help: String
    /// Whether the option restricts access. An empty environment variable is then an error, because it would lift the restriction.
    var restricts: Bool = false
    /// The title of the option's section in `--help`.
    var section: String?
    /// Whether other options begin with this name and a dot. TOML doesn't allow a key to be both a value and a table.
    var hasTable: Bool = false
    /// The names in earlier releases.
    var formerNames: [String] = []

    var name: String { names[0] }
    var inverseName: String? { if case .flag(_, let name) = kind { name } else { nil } }
    var isFlag: Bool { if case .flag = kind { true } else { false } }
    var isRepeated: Bool { kind == .repeated }
    /// Whether one argument is a list. Its value name ends with a comma and an ellipsis: `enode,…`.
    var isCommaSeparated: Bool { valueName.hasSuffix(",…") }
    /// Whether the value is a path, in which a leading `~` is expanded.
    var isPath: Bool { ["file", "directory", "path"].contains(valueName) }
    /// Whether the value must never be printed.
    func isSecret(_ value: String) -> Bool {
        name == "nodekeyhex" || name == "mnemonic" || name == "proxy" && value.contains("@")
    }

    /// The preferred config file key. An option that shares its name with a table is a key in that table: `discovery.version`.
    var key: String { hasTable ? "\(name).\(isFlag ? "enabled" : valueName)" : name }

    /// All config file keys, and whether each is the flag's inverse.
    var keys: [(key: String, isInverse: Bool)] {
        (Set(names + formerNames + [key]).sorted().map { ($0, false) }) + (inverseName.map { [($0, true)] } ?? [])
    }

    /// Returns the environment variable for a key: `STARLING_HTTP_PORT`.
    static func variable(_ key: String) -> String {
        SettingVariables.prefix + String(key.uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
    }

    /// Returns the command-line arguments that give the option these values.
    func arguments(_ values: [String]) -> [String] {
        // ArgumentParser treats `--name=` as an option without a value.
        values.flatMap { $0.isEmpty ? ["--\(name)", ""] : ["--\(name)=\($0)"] }
    }
}
