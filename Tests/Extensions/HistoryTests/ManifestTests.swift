import StarlingBencode
import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingHistory

@Suite("History manifests and names")
struct ManifestTests {
    static let manifest = HistoryManifest(
        genesis: .emptyTrieRoot, layout: HistoryNode.layout, files: [file(0..<8), file(16..<20)],
        snapshot: file(19..<20))

    static func file(_ blocks: Range<UInt64>) -> HistoryManifest.File {
        HistoryManifest.File(
            name: "test-\(blocks.lowerBound).ere", blocks: blocks, lastHash: .emptyCodeHash, size: 1_000,
            infoHash: Hash20(sha1Of: [1]), cid: "bafy", shards: (0..<12).map { Hash20(sha1Of: [$0]) })
    }

    @Test func invalidFieldsAreRefused() throws {
        #expect(try HistoryManifest(decoding: Self.manifest.encoded) == Self.manifest)
        let changes: [(inout HistoryManifest) -> Void] = [
            { $0.files[0].name = "../key" }, { $0.files[0].name = ".." }, { $0.files[0].cid = "\u{1b}[2J" },
            { $0.files.reverse() },
            { $0.files[0].blocks = 0..<9 }, { $0.files[0].blocks = 0..<0 }, { $0.files[0].size = .max },
            { $0.files[1].shards.removeLast() }, { $0.layout.dataShards = 0 }, { $0.layout.dataShards = 13 },
            { $0.layout.fileBlocks = 8_193 }, { $0.snapshot?.blocks = 0..<2 },
        ]
        for (index, change) in changes.enumerated() {
            var changed = Self.manifest
            change(&changed)
            #expect(throws: HistoryError.self, "change \(index)") { try HistoryManifest(decoding: changed.encoded) }
        }
    }

    @Test func aChangedByteGivesAnErrorOrAManifestThatRoundTrips() throws {
        var (random, accepted) = (NodeRandom(seed: 1), 0)
        let original = Self.manifest.encoded
        for position in original.indices {
            var bytes = original
            bytes[position] = try #require(Array("09-eild:".utf8).randomElement(using: &random))
            guard let decoded = try? HistoryManifest(decoding: bytes) else { continue }
            accepted += 1
            #expect(try HistoryManifest(decoding: decoded.encoded) == decoded)
        }
        #expect(0 < accepted && accepted < original.count)
    }

    @Test func aNameIsAKeyOrItsMagnetLink() {
        let name = HistoryName(.emptyTrieRoot)
        #expect(HistoryName("\(name)") == name && HistoryName("magnet:?xs=urn:btpk:\(name)") == name)
        #expect(HistoryName(String("\(name)".dropLast(2))) == nil)
    }
}
