import ArgumentParser
import StarlingCommandSupport
import StarlingLabCommands
import StarlingNodeCommands

extension OptionTable {
    /// The subcommands that read config files and environment variables.
    private static let commands: [any ParsableCommand.Type] = [NodeCommand.self, ClusterCommand.self, DevCommand.self]

    /// The names of the subcommands that have a table.
    static var names: [String] { commands.compactMap { $0.configuration.commandName } }

    /// The tables of all those subcommands. They are built only to look up a name that the running subcommand doesn't have.
    static let all: [OptionTable] = commands.map { OptionTable($0) }

    /// Returns a subcommand's table, or nil if the subcommand reads no config files.
    static func named(_ name: String) -> OptionTable? {
        commands.first { $0.configuration.commandName == name }.map { OptionTable($0) }
    }

    /// Returns the first subcommand that accepts a key or an environment variable.
    static func owner(of key: String) -> String? {
        all.first { $0.accepts(key) }?.name
    }

    /// Returns the message for an unknown key or environment variable.
    func unknown(_ key: String, nearest: String?) -> String {
        let start: String = "\(key) is not an option of '\(Program.name) \(name)'"
        if let nearest { return start + "; did you mean \(nearest)?" }
        return start + (Self.owner(of: key).map { "; it belongs to '\($0)'." } ?? ".")
    }
}
