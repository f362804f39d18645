import ArgumentParser
import Foundation
import Scenarios
import Testing

@testable import Commands

/// The commands that the pages for users print.
@Suite("Commands in pages")
struct PrintedCommandTests {
    private static let root = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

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

    /// The commands of `starling` in the blocks of code of a page, without their comments.
    private static func commands(_ page: String) throws -> [String] {
        let blocks = try text(page).components(separatedBy: "```sh\n").dropFirst().compactMap {
            $0.components(separatedBy: "```").first
        }
        return blocks.joined(separator: "\n").replacing("\\\n", with: " ").split(separator: "\n")
            .flatMap { $0.split(separator: " #", maxSplits: 1)[0].split(separator: /[;&|]+/) }
            .map { $0.trimmingCharacters(in: .whitespaces).replacing("./Tools/up", with: "starling cluster") }
            .filter { $0.hasPrefix("starling ") }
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
        // Words that stand for the reader's own, and a consensus of the examples.
        let values = [
            "0xADDRESS1": "0x" + String(repeating: "1", count: 40),
            "0xADDRESS2": "0x" + String(repeating: "2", count: 40),
            "0xADDRESS3": "0x" + String(repeating: "3", count: 40),
            "0xACCOUNT": "0x" + String(repeating: "4", count: 40),
            "--consensus lottery": "", "--consensus relay": "",
        ]
        for command in commands where !command.hasSuffix("--help") {
            let filled = values.reduce(command) { $0.replacing($1.key, with: $1.value) }
            let words = filled.split(separator: " ").dropFirst().map(String.init)
            #expect(throws: Never.self, "\(page): \(command)") { _ = try RootCommand.parseAsRoot(words) }
        }
    }
}
