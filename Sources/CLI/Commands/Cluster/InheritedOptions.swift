import ArgumentParser

/// Refuses the options of `cluster` that its subcommand doesn't use. ArgumentParser accepts a parent's options anywhere on the
/// command line. Config files and environment variables describe the whole cluster, so they aren't checked.
enum InheritedOptions {
    /// Stands for the node options after `--`.
    private static let terminator: String = ""
    private static let unexported: Set<String> = [
        "ipv6", "until-block", "until-peered", "timeout", "restart", "background", "json-file", "addr", "http.addr",
    ]

    private static func uses(_ option: String, in subcommand: String) -> Bool {
        if ["datadir", ConfigOptions.name].contains(option) { return true }
        return switch subcommand {
        case "up", "run": true
        case "export": !unexported.contains(option)
        case "status", "info": option == "json-file"
        case "add", "restart": ["executable", "timeout", terminator].contains(option)
        case "remove": option == "timeout"
        default: false
        }
    }

    /// Checks a command line that begins with `cluster`, and returns it as ArgumentParser needs it.
    static func check(_ arguments: [String]) throws(ValidationError) -> [String] {
        let subcommands = ClusterCommand.configuration.subcommands.map { $0._commandName }
        if arguments.contains("--json"), Set(arguments).isDisjoint(with: ["status", "info", "-h", "--help"]) {
            throw ValidationError(
                "--json applies to 'cluster status' and 'cluster info'; to start a cluster, use --json-file FILE")
        }
        guard arguments.contains(where: subcommands.contains) else { return arguments }
        let table = OptionTable(ClusterCommand.self)
        var subcommand: String?
        var given: [(name: String, value: String?, words: Range<Int>)] = []
        var index = 1
        while index < arguments.count, arguments[index] != "--" {
            let first = index
            index += 1
            let parts = arguments[first].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(
                String.init)
            if ["-h", "--help"].contains(parts[0]) { return arguments }
            if subcommand == nil, subcommands.contains(parts[0]) { subcommand = parts[0] }
            guard parts[0].hasPrefix("--"), let option = table.entry(longName: String(parts[0].dropFirst(2)))?.option
            else { continue }
            var value = parts.dropFirst().first
            if value == nil, !option.isFlag, index < arguments.count {
                value = arguments[index]
                index += 1
            }
            given.append((option.name, value, first..<index))
        }
        guard let subcommand else { return arguments }
        let names = given.map(\.name) + (index + 1 < arguments.count ? [terminator] : [])
        if let unused = names.first(where: { !uses($0, in: subcommand) }) {
            let remedy =
                subcommand == "assert" && unused == "timeout" ? "end the assertion with 'within 30s'" : "remove it"
            let subject = unused == terminator ? "The text after --" : "--" + unused
            throw ValidationError("\(subject) doesn't apply to 'cluster \(subcommand)'; \(remedy)")
        }
        guard ["status", "info"].contains(subcommand), let json = given.last(where: { $0.name == "json-file" }),
            let path = json.value
        else {
            return arguments
        }
        var renamed = Array(arguments[..<index])
        renamed.removeSubrange(json.words)
        return renamed + ["--\(ClusterCommand.JSONOutput.option)=\(path)"]
    }
}
