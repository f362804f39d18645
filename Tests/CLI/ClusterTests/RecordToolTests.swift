import Foundation
import StarlingTestIO
import Testing

@testable import StarlingCluster

/// `starling key` and `starling enr`, as their user sees them.
@Suite("Keys and records on the command line", .timeLimit(.minutes(3)))
struct RecordToolTests {
    private func starling(_ words: [String]) throws -> String {
        let (status, output) = try TestProcess.run([LocalClusterTests.executable] + words, output: .standardOnly)
        #expect(status == 0, "\(words): \(output)")
        return output.trimmingCharacters(in: .newlines)
    }

    /// The key and the node id are those of EIP-778's example.
    @Test func aKeyBecomesAnIdAndARecord() throws {
        let temporary = TemporaryDirectory()
        let file = temporary.path("key")
        try "b71c71a67e1177ad4e901695e1b4b9ee17ae16c6668d313eac2f96dbcda3f291".write(
            toFile: file, atomically: true, encoding: .utf8)
        let id = "a448f24c6d18e575453db13171562b71999873db5b286df957af199ec94617f7"
        #expect(try starling(["key", "to-id", file]) == id)
        // The record of EIP-778's example, which has no TCP port.
        let example =
            "enr:-IS4QHCYrYZbAKWCBRlAy5zzaDZXJBGkcnh4MHcBFZntXNFrdvJjX04jRzjzCBOonrkTfj499SZuOh8R33Ls8RRcy5wBgmlkgnY0gmlwhH8A"
            + "AAGJc2VjcDI1NmsxoQPKY0yuDUmstAHYpMa2_oxVtw0RW_QAdpzBQA8yWM0xOIN1ZHCCdl8"
        #expect(try starling(["key", "to-enr", file, "--tcp", "0"]) == example)
        let record = try starling(
            ["enr", "new", file, "--ip", "203.0.113.7,2001:db8::7", "--seq", "9", "--entry", "snap=c0"])
        let decoded = try starling(["enr", "decode", record])
        for word in [id, "203.0.113.7", "2001:db8::7", "snap        0xc0", "seq         9"] {
            #expect(decoded.contains(word), "\(word) in \(decoded)")
        }
    }
}
