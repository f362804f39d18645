import ArgumentParser
import Foundation
import StarlingLab
import StarlingScenarios
import StarlingTestVectors
import Testing

@testable import StarlingCommands

/// Checks that the CLI accepts the commands in the manual. Tests/Docs also runs those of the README and the tutorials.
@Suite("Commands in pages")
struct PrintedCommandTests {
    private static let root = TestVectors.repository

    private static func text(_ page: String) throws -> String {
        try String(contentsOf: root.appendingPathComponent(page), encoding: .utf8)
    }

    @Test("the scenario in docs/guides/simulator.md is one")
    func scenario() throws {
        let block = try Self.text("docs/guides/simulator.md").components(separatedBy: "```js\n").last
        let document = try #require(block?.components(separatedBy: "```").first)
        let scenario = try ScenarioFile.parse(Array(document.utf8), file: "mine.json5")
        #expect(scenario.faults.count == 2 && scenario.adversaries.count == 1 && scenario.newcomers?.nodes == 2)
    }

    /// Replacements for the reader's own values, and for consensus names that only the examples know.
    private static let placeholders = [
        "0xADDRESS1": "0x" + String(repeating: "1", count: 40),
        "0xADDRESS2": "0x" + String(repeating: "2", count: 40),
        "0xADDRESS3": "0x" + String(repeating: "3", count: 40),
        "0xADDRESS4": "0x" + String(repeating: "4", count: 40),
        "0xACCOUNT": "0x" + String(repeating: "5", count: 40),
        "--consensus lottery": "", "--consensus relay": "",
    ]

    /// The arguments of each `starling` command in a page's shell blocks.
    private static func commands(_ page: String) throws -> [[String]] {
        let blocks = try text(page).components(separatedBy: "```sh\n").dropFirst().compactMap {
            $0.components(separatedBy: "```").first
        }
        let script = placeholders.reduce(blocks.joined(separator: "\n")) { $0.replacing($1.key, with: $1.value) }
            .replacing("\\\n", with: " ").replacing(".build/release/", with: "")
            .replacing("./Tools/up --quick", with: "./Tools/up").replacing("./Tools/up", with: "starling cluster")
        var commands: [[String]] = [[]]
        // A quoted argument, a comment, a separator or redirection, or a plain word.
        for token in script.matches(of: /'([^']*)'|"([^"]*)"|(#.*|[\n;&|]|\d?>)|[^\s;&|]+/) {
            if token.3 != nil {
                commands.append([])
            } else {
                commands[commands.count - 1].append(String(token.1 ?? token.2 ?? token.0))
            }
        }
        return commands.filter { $0.first == "starling" }.map { Array($0.dropFirst()) }
    }

    @Test(
        "each command is understood",
        arguments: [
            "README.md", "Testnet/README.md", "docs/guides/cluster.md", "docs/reference/configuration.md",
            "docs/guides/extending.md",
            "docs/guides/monitoring.md", "docs/guides/node.md", "docs/guides/simulator.md",
        ])
    func understood(_ page: String) throws {
        let commands = try Self.commands(page)
        #expect(!commands.isEmpty)
        for arguments in commands where arguments.last != "--help" {
            #expect(throws: Never.self, "\(page): \(arguments)") { _ = try RootCommand.parseCommandLine(arguments) }
        }
    }
}
