import ArgumentParser
import Foundation

/// A command's description in ArgumentParser's versioned JSON format, which `--experimental-dump-help` prints.
///
/// ArgumentParser has no other public way to list a command's options. Decoding is strict: if the format changes, `starling`
/// reports it instead of starting without its config file.
struct HelpDump: Decodable {
    private struct Command: Decodable {
        let commandName: String
        let arguments: [Argument]
    }

    private struct Argument: Decodable {
        enum Kind: String, Decodable { case positional, option, flag }

        struct Name: Decodable {
            enum Kind: String, Decodable { case long, short, longWithSingleDash }

            let kind: Kind
            let name: String
        }

        let kind: Kind
        let names: [Name]?
        let preferredName: Name?
        let shouldDisplay, isRepeating: Bool
        let valueName: String
        let defaultValue, abstract, sectionTitle: String?
    }

    private let serializationVersion: Int
    private let command: Command

    /// Returns what `command --experimental-dump-help` prints.
    static func json(of command: any ParsableCommand.Type) throws(OptionTableError) -> String {
        do {
            _ = try command.parseAsRoot(["--experimental-dump-help"])
        } catch {
            // Like a request for help, the request is thrown as an error whose message is the output.
            guard command.exitCode(for: error).isSuccess else { throw .unreadableDump(command.message(for: error)) }
            return command.message(for: error)
        }
        throw .unreadableDump("the request was parsed as an ordinary argument")
    }

    /// Returns the options that `--help` lists, without `--help` and `--version` themselves.
    static func options(of name: String, in json: String) throws(OptionTableError) -> [OptionDefinition] {
        let dump: HelpDump
        do {
            dump = try JSONDecoder().decode(HelpDump.self, from: Data(json.utf8))
        } catch {
            throw .unreadableDump("\(error)")
        }
        guard dump.serializationVersion == 0 else {
            throw .unreadableDump("its version is \(dump.serializationVersion), not 0")
        }
        guard dump.command.commandName == name else {
            throw .unreadableDump("it describes '\(dump.command.commandName)', not '\(name)'")
        }
        var options: [OptionDefinition] = []
        for argument in dump.command.arguments where argument.shouldDisplay && argument.kind != .positional {
            guard let name = argument.preferredName?.name else { throw .unreadableDump("an option has no name") }
            guard name != "help", name != "version" else { continue }
            // The dump lists the inverse of a flag as a separate flag, directly after it.
            if argument.kind == .flag, let last = options.last, case .flag(let isOn, _) = last.kind,
                name == "no-" + last.name
            {
                options[options.count - 1].kind = .flag(default: isOn, inverseName: name)
            } else {
                options.append(definition(of: argument, named: name))
            }
        }
        return options
    }

    private static func definition(of argument: Argument, named name: String) -> OptionDefinition {
        let kind: OptionDefinition.Kind =
            if argument.kind == .flag {
                .flag(default: argument.defaultValue == "--\(name)", inverseName: nil)
            } else if argument.isRepeating {
                .repeated(default: argument.defaultValue)
            } else if argument.valueName.hasSuffix(",…") {
                .commaSeparated(default: argument.defaultValue)
            } else {
                .single(default: argument.defaultValue)
            }
        let aliases: [String] = (argument.names ?? []).filter { $0.kind == .long && $0.name != name }.map(\.name)
        return OptionDefinition(
            names: [name] + aliases, kind: kind, valueName: argument.valueName, help: argument.abstract ?? "",
            section: argument.sectionTitle)
    }
}
