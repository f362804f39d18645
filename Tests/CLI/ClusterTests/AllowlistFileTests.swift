import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingTestIO
import Testing

@testable import StarlingCommandSupport
@testable import StarlingNodeCommands

@Suite("Allowlist files")
struct AllowlistFileTests {
    private static let urls = ["@34.1.2.3:30303?discport=0", "@[2001:db8::1]:30303", ""].enumerated().map {
        index, host in
        var random = NodeRandom(seed: UInt64(index))
        return "enode://" + PrivateKey.generate(using: &random).publicKey.hex + host
    }
    private static let (first, second) = (urls[0], urls[1])

    private static let files = [
        "# Ours\n\(first)  # head office\n\n  \(second)\n# end",
        "[\"\(first)\",\n \"\(second)\"]",
        "# Ours\naccounts-allowlist=[]\nnodes-allowlist=[\"\(first)\", # old ] name\n  '\(second)',\n] # end\n",
        "# Ours\nnodes-whitelist = [\"\(first)\",\"\(second)\"]\n# end",
    ]

    @Test(arguments: files) func anEditKeepsTheFormatAndTheComments(text: String) throws {
        let all = try Self.urls.map { try EnodeURL($0) }
        let file = try AllowlistFile<EnodeURL>(path: "list", text: text)
        #expect(file.entries == Array(all[..<2]) && file.warnings(enforced: []) == [])
        for entries in [Array(all[1...]), []] {
            let edited = file.text(with: entries)
            #expect(try AllowlistFile<EnodeURL>(path: "list", text: edited).entries == entries)
            #expect(edited.first == text.first)
            for part in ["# end", "accounts-allowlist=[]", "nodes-whitelist"] {
                #expect(edited.contains(part) == text.contains(part))
            }
        }
    }

    @Test(arguments: [
        ("\(first)\n\nenode://12\n", "list:3: invalid enode URL"),
        ("[\n\"\(first)\",\n\"enode://\"\n]", "list:3: invalid enode URL"),
        ("nodes-allowlist=[\n\"\(first)\",\n\"\(second.dropLast(6))\"]", "list:3: invalid enode URL"),
        ("nodes-allowlist=[\"\(first)\",\n\"enode", "list:2:"), ("[\"\(first)\",\n", "list: invalid JSON"),
        ("\nnodes-allowlist=\"\(first)\"", "list:2: nodes-allowlist must be a list"),
        ("accounts-allowlist=[]", "list has no nodes-allowlist"), ("[1]", "list: the array must contain only strings"),
    ])
    func anErrorNamesItsLine(text: String, start: String) {
        let error = #expect(throws: SetupError.self) { try AllowlistFile<EnodeURL>(path: "list", text: text) }
        #expect(error?.description.hasPrefix(start) == true, "\(error?.description ?? "")")
    }

    @Test func accountPermissionsAreReportedAsNotEnforced() throws {
        let file = try AllowlistFile<EnodeURL>(path: "list", text: "nodes-allowlist=[]\naccounts-allowlist=[\"0x01\"]")
        #expect(
            file.warnings(enforced: []) == [
                "list:2: accounts-allowlist is not enforced; pass the file to --accounts-allowlist too"
            ])
        #expect(file.warnings(enforced: Address.fileKeys) == [])
    }

    @Test func accountsShareBesusFileWithNodes() throws {
        let account = DevAccounts.key(0).publicKey.address
        let edited = try AllowlistFile<Address>(path: "list", text: Self.files[2]).text(with: [account])
        #expect(try AllowlistFile<Address>(path: "list", text: edited).entries == [account])
        #expect(try AllowlistFile<EnodeURL>(path: "list", text: edited).entries.count == 2)
        let error = #expect(throws: SetupError.self) {
            try AllowlistFile<Address>(path: "list", text: "\(account)\n0x01")
        }
        #expect(error?.description.hasPrefix("list:2: invalid address") == true)
    }

    /// No temporary file can be named after this one. Unlike a mount point, that needs no privileges.
    @Test func aFileThatCannotBeReplacedIsOverwritten() throws {
        let directory = TemporaryDirectory()
        let path = directory.path(String(repeating: "a", count: 251))
        try "old".write(toFile: path, atomically: false, encoding: .utf8)
        for text in ["a longer text", "short"] {
            try EditedFile.write(text, to: path, mode: 0o644)
            #expect(try String(contentsOfFile: path, encoding: .utf8) == text)
        }
    }
}
