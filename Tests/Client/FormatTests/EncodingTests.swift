import Foundation
import StarlingEthCrypto
import StarlingPrimitives
import Testing

/// What is on users' disks, and what other nodes and programs read, changes only on purpose: the file Tests/Support/Formats/Encodings.txt has a hash of the
/// encoding of fixed values for each kind of record and message.
@Suite("Encodings are those of Encodings.txt")
struct EncodingTests {
    private static let file = OldFolder.all.appendingPathComponent("Encodings.txt")

    @Test("of what is stored") func stored() throws {
        try Self.compare(
            "stored", try StoredSamples.all(),
            """
            Users have records of the old form on their disks. Give the format a new number (Schema.version), take over chains of the old \
            one, and add a folder that the last release has written to Tests/Support/Formats
            """)
    }

    @Test("of what is sent") func sent() throws {
        try Self.compare(
            "sent", try SentSamples.all(),
            """
            Nodes and programs of earlier releases read the old form. Give the protocol a new version, and go on speaking the old one
            """)
    }

    private static func compare(_ section: String, _ samples: [(name: String, bytes: [UInt8])], _ advice: String) throws
    {
        let expected = try lines(of: section)
        let found = samples.map { "\($0.name) \(Keccak256.hash($0.bytes).hex.prefix(16))" }
        #expect(Set(samples.map(\.name)).count == samples.count, "a name is there twice")
        for line in expected where !found.contains(line) {
            let name = line.split(separator: " ").dropLast().joined(separator: " ")
            let new = found.first { $0.hasPrefix(name + " ") }
            Issue.record(
                "\(section): '\(line)' is now '\(new ?? "nothing")'. \(advice). Then change the line in Encodings.txt.")
        }
        let names = Set(expected.map { $0.split(separator: " ").dropLast().joined(separator: " ") })
        let added = zip(samples, found).filter { !names.contains($0.0.name) }.map(\.1)
        if !added.isEmpty {
            Issue.record("\(section): add these lines to Encodings.txt:\n\(added.joined(separator: "\n"))")
        }
    }

    /// The lines below `[section]`.
    private static func lines(of section: String) throws -> [String] {
        let lines = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n")
        let start = try #require(lines.firstIndex(of: "[\(section)]"))
        return lines[(start + 1)...].prefix { !$0.hasPrefix("[") }.filter { !$0.isEmpty && !$0.hasPrefix("#") }
    }
}
