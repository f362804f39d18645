import StarlingCommandSupport

/// The settings among a subcommand's arguments, which override environment variables and config files.
///
/// ArgumentParser doesn't report which options were given, so this scans for them. It validates nothing: unknown and malformed
/// arguments are passed on for ArgumentParser to reject.
struct CommandLineSettings {
    let table: OptionTable
    private(set) var settings: [Setting] = []
    /// The arguments for ArgumentParser, with `--flag=true` and `--flag=false` rewritten because it doesn't accept them.
    private(set) var arguments: [String] = []
    /// Whether the arguments request the help or the version.
    private(set) var requestsHelp: Bool = false

    /// - Parameter tokens: the tokens after the subcommand's name.
    init(_ tokens: ArraySlice<ArgumentToken>, _ table: OptionTable) {
        self.table = table
        let options = tokens.prefix { $0 != "--" }
        for argument in table.match(options) {
            if ["-h", "--help", "--version"].contains(argument.token.text) { requestsHelp = true }
            if let entry = argument.entry, entry.option.isFlag, let isSet = Bool(argument.value ?? "true") {
                let setting = Setting(flag: entry, isSet: isSet, from: .commandLine)
                settings.append(setting)
                arguments += setting.arguments
                continue
            }
            arguments += argument.tokens.map(\.text)
            if let option = argument.entry?.option, !option.isFlag, let value = argument.value {
                settings.append(Setting(option, argument: value))
            }
        }
        arguments += tokens.dropFirst(options.count).map(\.text)
    }
}
