/// An option or flag of a subcommand, as ArgumentParser describes it.
struct ProgramOption: Hashable {
    /// The names without dashes, the preferred one first: `http.port`.
    let names: [String]
    /// The name that turns the flag off: `no-http`.
    var opposite: String?
    let isFlag: Bool
    /// Whether it can be given several times.
    let isRepeating: Bool
    /// What `--help` calls the value, such as `port`. That of a list ends with a comma and an ellipsis: `enode,…`.
    let valueName: String
    let defaultValue: String?
    let help: String
    /// The title of its part of `--help`.
    let section: String?
    /// Whether there are options that begin with its name and a dot, so that it can't be a key beside their table.
    var hasTable = false

    var name: String { names[0] }
    var isList: Bool { isRepeating || valueName.hasSuffix(",…") }
    /// Whether the value names a file or folder, so that `~` may be the user's.
    var isPath: Bool { ["file", "directory", "path"].contains(valueName) }
    /// Whether the value is nobody else's business.
    var isSecret: Bool { name == "nodekeyhex" }

    /// The key in a file: the name, or in a table of the same name what `--help` calls the value: `discovery.version`.
    var key: String { hasTable ? "\(name).\(isFlag ? "enabled" : valueName)" : name }

    /// All keys in a file, and whether each turns the flag off.
    var keys: [(key: String, isOpposite: Bool)] {
        (Set(names + [key]).sorted().map { ($0, false) }) + (opposite.map { [($0, true)] } ?? [])
    }

    /// The variable of a key: `STARLING_HTTP_PORT`.
    static func variable(_ key: String) -> String {
        SettingVariables.prefix + String(key.uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
    }

    /// The words of a command line that give the option these values.
    func words(_ values: [String]) -> [String] {
        // ArgumentParser takes `--name=` for a name without a value.
        values.flatMap { $0.isEmpty ? ["--\(name)", ""] : ["--\(name)=\($0)"] }
    }
}
