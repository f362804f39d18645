import ArgumentParser
import StarlingCommandSupport
import StarlingLabCommands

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

    /// Checks a command line that begins with `cluster`. Returns it with the `--json-file` of `status` and `info`
    /// renamed (see `ClusterCommand.JSONOutput`).
    static func check(_ tokens: [ArgumentToken]) throws(ValidationError) -> [ArgumentToken] {
        let subcommands = ClusterCommand.configuration.subcommands.map { $0._commandName }
        let words = Set(tokens.map(\.text))
        if words.contains("--json"), words.isDisjoint(with: ["status", "info", "-h", "--help"]) {
            throw ValidationError(
                "--json applies to 'cluster status' and 'cluster info'; to start a cluster, use --json-file FILE")
        }
        guard !words.isDisjoint(with: subcommands) else { return tokens }
        let all = OptionTable(ClusterCommand.self).match(tokens[...])
        var own = all.prefix { $0.token != "--" }
        let names = own.map(\.token.name)
        guard !names.contains("-h"), !names.contains("--help"),
            let subcommand = names.first(where: subcommands.contains)
        else { return tokens }
        let hasNodeOptions = all.count > own.count + 1
        let options = own.compactMap { $0.entry?.option.name } + (hasNodeOptions ? [terminator] : [])
        if let unused = options.first(where: { !uses($0, in: subcommand) }) {
            let remedy =
                subcommand == "assert" && unused == "timeout" ? "end the assertion with 'within 30s'" : "remove it"
            let subject = unused == terminator ? "The text after --" : "--" + unused
            throw ValidationError("\(subject) doesn't apply to 'cluster \(subcommand)'; \(remedy)")
        }
        guard ["status", "info"].contains(subcommand),
            let json = own.lastIndex(where: { $0.entry?.option.name == "json-file" }), let path = own[json].value
        else { return tokens }
        own.remove(at: json)
        return own.flatMap(\.tokens) + [ArgumentToken("--\(ClusterCommand.JSONOutput.option)=\(path)")]
    }
}
