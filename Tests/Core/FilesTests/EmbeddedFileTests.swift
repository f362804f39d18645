import Foundation
import StarlingAssets
import StarlingFiles
import StarlingTestVectors
import Testing

@Suite("The files that the program carries")
struct EmbeddedFileTests {
    private static let root = TestVectors.repository

    /// Web files and word lists are named relative to their module, and all others relative to the repository.
    private static func location(of path: String) -> String {
        let parents = [
            "Page/": "Sources/RPC/Monitoring/Dashboard/", "Browser/": "Sources/Extensions/BrowserPeers/",
            "WordLists/": "Sources/Core/CEmbedded/",
        ]
        return root.path + "/" + (parents.first { path.hasPrefix($0.key) }?.value ?? "") + path
    }

    /// A new network, scenario or web file must be added to EmbeddedFiles.c.
    @Test func theTableIsThatOfTheFolders() throws {
        let walk = try FileManager.default.subpathsOfDirectory(atPath: Self.root.path + "/Genesis")
        let playbooks = try FileManager.default.contentsOfDirectory(atPath: Self.root.path + "/Testnet/playbooks")
        let scenarios = try FileManager.default.contentsOfDirectory(atPath: Self.root.path + "/Testnet/scenarios")
        let page = try FileManager.default.contentsOfDirectory(atPath: Self.location(of: "Page/"))
        let browser = try FileManager.default.contentsOfDirectory(atPath: Self.location(of: "Browser/"))
        let lists = try FileManager.default.contentsOfDirectory(atPath: Self.location(of: "WordLists/"))
        let words: [String] = lists.map { "WordLists/\($0)" }
        let example =
            ["Examples/OwnChain/main.swift"]
            + ["Greeting", "Turns"].map { "Tests/Products/OwnChainTests/\($0)Tests.swift" }
        let onDisk =
            example + ["Testnet/monitoring/starling-alerts.yml"]
            + walk.filter { $0.contains("/") }.map { "Genesis/\($0)" }
            + playbooks.map { "Testnet/playbooks/\($0)" }
            + scenarios.map { "Testnet/scenarios/\($0)" } + page.map { "Page/\($0)" }
            + browser.map { "Browser/\($0)" }
        #expect(EmbeddedFiles.paths == (onDisk + words).sorted())
        for path in EmbeddedFiles.paths {
            let content = FileManager.default.contents(atPath: Self.location(of: path)).map { [UInt8]($0) }
            #expect(EmbeddedFiles.content(of: path) == content, "\(path)")
        }
    }
}
