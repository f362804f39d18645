import ArgumentParser
import Foundation
import Testing

@testable import ClusterCommands
@testable import CommandSupport
@testable import Commands
@testable import LabCommands
@testable import NodeCommands
@testable import ToolCommands

/// Returns a command line with the current names of its commands and options.
func withCurrentNames(_ arguments: [String]) -> [String] {
    FormerNames.replace(in: ArgumentToken.tokenize(arguments)).map(\.text)
}

/// `Names/commands.txt` has each command in the source of e54630df, with its options. Those that take a value end with `=`.
@Suite("Command lines of earlier releases")
struct ReleasedCommandTests {
    private func parse(_ line: String, _ environment: [String: String] = [:]) throws -> any ParsableCommand {
        try RootCommand.parse(line.components(separatedBy: " "), environment: environment)
    }

    /// Whether the parser knows an option and its kind. A missing value, or a value for a flag, shows that without valid arguments.
    private func accepts(_ option: String, in command: [String], _ type: any ParsableCommand.Type) -> Bool {
        let takesValue = option.hasSuffix("=")
        let words = withCurrentNames(command + (takesValue ? [String(option.dropLast()), "x"] : [option + "=x"]))
        do {
            _ = try type.parseAsRoot([words[command.count]])
            return false
        } catch {
            return "\(error)".contains(takesValue ? "missingValueForOption" : "unexpectedValueForOption")
        }
    }

    @Test func everyCommandAndOptionStillParses() throws {
        let lines = try ReleasedNames.lines("commands")
        for words in lines.map({ $0.components(separatedBy: " ") }) {
            let command = Array(words.prefix { !$0.hasPrefix("-") })
            let type = withCurrentNames(command).reduce(RootCommand.self as (any ParsableCommand.Type)?) {
                parent, name in
                parent?.configuration.subcommands.first { $0._commandName == name }
            }
            let found = try #require(type, "\(command)")
            for option in words.dropFirst(command.count) { #expect(accepts(option, in: command, found)) }
        }
        for wrong in ["--port", "--mine=", "--unknown", "--unknown="] {
            #expect(!accepts(wrong, in: ["node"], NodeCommand.self))
        }
    }

    @Test func formerNamesKeepTheirMeaning() throws {
        #expect(try (parse("verdict --seconds 7") as? FuzzCommand)?.duration == 7)
        #expect(try (parse("load --for 3s --json") as? LoadCommand)?.duration == "3s")
        #expect(try (parse("chaos --for=1h") as? ChaosCommand)?.duration == "1h")
        #expect(try (parse("cluster disrupt pause 1 --for 2s") as? ClusterCommand.Disrupt)?.duration == "2s")
        #expect(try (parse("config check --for dev") as? ConfigCommand.Check)?.subcommand == "dev")
        #expect(try (parse("genesis new --period 3") as? GenesisCommand.New)?.blockTime == 3)
        let create = try #require(try parse("torrent create --out f -- --out") as? TorrentCommands.Create)
        #expect(create.output == "f" && create.path == "--out")
        let simulate = try #require(try parse("simulate --json f steady --max-peers 9") as? SimulateCommand)
        #expect(simulate.output.jsonFile == "f" && !simulate.output.json && simulate.maxPeers == 9)
        #expect(try (parse("simulate steady --json --quiet") as? SimulateCommand)?.output.json == true)
    }

    @Test func formerNamesWorkInEverySource() throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "starling-\(UUID()).toml")
        try "signers = 2\njson = \"f\"\n".write(to: file, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        for command in [
            try parse("cluster --signers 2 --json f"), try parse("cluster --config \(file.path)"),
            try parse("cluster", ["STARLING_SIGNERS": "2", "STARLING_JSON": "f"]),
            try parse("cluster --signers 2", ["STARLING_VALIDATORS": "3", "STARLING_JSON_FILE": "f"]),
        ] {
            let cluster = try #require(command as? ClusterCommand)
            #expect(cluster.validators == 2 && cluster.jsonFile == "f")
        }
    }
}
