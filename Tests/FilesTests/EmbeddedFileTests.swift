import Files
import Foundation
import StarlingAssets
import Testing

@Suite("The files that the program carries")
struct EmbeddedFileTests {
    private static let root = URL(fileURLWithPath: #filePath).resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    /// Whoever adds a network, a scenario or a part of the page adds it to EmbeddedFiles.c.
    @Test func theTableIsThatOfTheFolders() throws {
        let walk = try FileManager.default.subpathsOfDirectory(atPath: Self.root.path + "/Genesis")
        let playbooks = try FileManager.default.contentsOfDirectory(atPath: Self.root.path + "/Testnet/playbooks")
        let scenarios = try FileManager.default.contentsOfDirectory(atPath: Self.root.path + "/Testnet/scenarios")
        let page = try FileManager.default.contentsOfDirectory(atPath: Self.root.path + "/Page")
        let browser = try FileManager.default.contentsOfDirectory(atPath: Self.root.path + "/Browser")
        let example =
            ["Examples/OwnChain/main.swift"] + ["Greeting", "Turns"].map { "Tests/OwnChainTests/\($0)Tests.swift" }
        let onDisk =
            example + ["Testnet/monitoring/starling-alerts.yml"]
            + walk.filter { $0.contains("/") }.map { "Genesis/\($0)" }
            + playbooks.map { "Testnet/playbooks/\($0)" }
            + scenarios.map { "Testnet/scenarios/\($0)" } + page.map { "Page/\($0)" }
            + browser.map { "Browser/\($0)" }
        #expect(EmbeddedFiles.paths == onDisk.sorted())
        for path in EmbeddedFiles.paths {
            let content = FileManager.default.contents(atPath: "\(Self.root.path)/\(path)").map { [UInt8]($0) }
            #expect(EmbeddedFiles.content(of: path) == content, "\(path)")
        }
    }
}
