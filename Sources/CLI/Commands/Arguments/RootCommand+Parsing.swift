import ArgumentParser
import Logging
import StarlingCommandSupport
import StarlingLabCommands
import StarlingNodeCommands

extension RootCommand {
    /// Parses the command line, merged with config files and environment variables if the subcommand reads them.
    ///
    /// - Throws: the errors of `Settings.command`.
    static func parse(_ arguments: [String], environment: [String: String]) throws -> any ParsableCommand {
        var tokens = try resolvingAliases(in: arguments)
        switch tokens.first?.text {
        case DevCommand._commandName: try AnvilFlags.check(tokens)
        case NodeCommand._commandName:
            if tokens.contains("-h") { throw CleanExit.message(NodeCommand.shortHelp) }
        case ClusterCommand._commandName:
            if requestsClusterHelp(tokens) { throw CleanExit.message(ClusterHelp.short) }
            tokens = try InheritedOptions.check(tokens)
        case DatabaseCommand._commandName, HistoryCommand._commandName:
            try SettingVariables.checkDefaultDirectory(tokens, environment: environment)
        default: break
        }
        let words = tokens.map(\.text)
        // Building the option table slows the start, so a plain command line goes straight to ArgumentParser.
        let needsSettings =
            SettingVariables.areSet(in: environment)
            || words.contains {
                $0.hasPrefix("--\(ConfigOptions.name)") || $0.hasSuffix("=true") || $0.hasSuffix("=false")
            }
        guard needsSettings, let table = words.first.flatMap(OptionTable.named) else {
            return try parseCommandLine(words)
        }
        let commandLine = CommandLineSettings(tokens.dropFirst(), table)
        guard !commandLine.requestsHelp else { return try parseCommandLine(words) }
        let settings = Settings(commandLine, environment: environment)
        // A node logs the warnings, so that all of its output has the log's format.
        var log: Logger?
        defer {
            for warning in settings.warnings {
                if let log { log.warning("\(warning)") } else { warn(warning) }
            }
        }
        let command = try settings.command()
        log = (command as? NodeCommand)?.log.makeLog().logger
        SettingVariables.remove(from: environment, table)
        return command
    }

    /// Tokenizes a command line, and replaces go-ethereum's flags with the current names.
    static func resolvingAliases(in arguments: [String]) throws(ValidationError) -> [ArgumentToken] {
        try GethFlags.replace(in: ArgumentToken.tokenize(arguments))
    }

    /// Whether a command line has `-h` for `cluster` itself or for `cluster up`.
    private static func requestsClusterHelp(_ tokens: [ArgumentToken]) -> Bool {
        let words = tokens.map(\.text)
        let others = ClusterCommand.configuration.subcommands.filter { $0 != ClusterCommand.Up.self }
        return words.prefix { $0 != "--" }.contains("-h") && !others.contains { words.contains($0._commandName) }
            && UnknownCommand(in: words) == nil
    }

    /// Parses a valid `node` command line directly, and any other through the root command, which also reports the errors.
    ///
    /// ArgumentParser reflects on a command's options four times through the root command, but only twice directly. Reflection is
    /// a large part of a node's startup time.
    static func parseCommandLine(_ arguments: [String]) throws -> any ParsableCommand {
        if arguments.first == NodeCommand.configuration.commandName,
            let node = try? NodeCommand.parseAsRoot(Array(arguments.dropFirst())) as? NodeCommand
        {
            return node
        }
        // ArgumentParser would ignore the mistyped word, and show its parent's help.
        if arguments.contains(where: ["-h", "--help", "help"].contains), let unknown = UnknownCommand(in: arguments) {
            throw unknown
        }
        do {
            let isCluster = arguments.first == ClusterCommand.configuration.commandName
            return try parseAsRoot(isCluster ? TrailingOptions.replace(in: arguments) : arguments)
        } catch {
            throw UnknownCommand(in: arguments) ?? error
        }
    }
}
