/// The settings among a subcommand's arguments, which override environment variables and config files.
///
/// ArgumentParser doesn't report which options were given, so this scans for them. It validates nothing: unknown and malformed
/// arguments are passed on for ArgumentParser to reject.
struct CommandLineSettings {
    private(set) var settings: [Setting] = []
    /// The arguments for ArgumentParser, with `--flag=true` and `--flag=false` rewritten because it doesn't accept them.
    private(set) var arguments: [String] = []
    /// Whether the arguments request the help or the version.
    private(set) var requestsHelp: Bool = false

    init(_ given: [String], _ table: OptionTable) {
        var rest: ArraySlice<String> = given[...]
        while let argument = rest.popFirst() {
            guard argument != "--" else {
                arguments += [argument] + rest
                return
            }
            requestsHelp = requestsHelp || ["-h", "--help", "--version"].contains(argument)
            let parts: [String] = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .map(String.init)
            guard argument.hasPrefix("--"), let entry = table.entry(longName: String(parts[0].dropFirst(2))) else {
                arguments.append(argument)
                continue
            }
            var value: String? = parts.count == 2 ? parts[1] : nil
            if entry.option.isFlag, let isSet = Bool(value ?? "true") {
                let setting: Setting = Setting(flag: entry, isSet: isSet, from: .commandLine)
                settings.append(setting)
                arguments += setting.arguments
                continue
            }
            arguments.append(argument)
            if value == nil, let next = rest.first, next != "--" {
                value = rest.removeFirst()
                arguments.append(next)
            }
            if let value, !entry.option.isFlag { settings.append(Setting(entry.option, argument: value)) }
        }
    }
}
