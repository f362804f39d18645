import StarlingBencode
import StarlingHistory
import StarlingPrimitives

/// The lists of history files: a publisher's manifest, and a mirror's index page and checksums.
func fuzzManifest(_ bytes: [UInt8]) throws(BrokenProperty) {
    var names = Array(MirrorIndex.archives(onPage: bytes).keys)
    _ = try? MirrorIndex(checksums: bytes, at: "input")
    if let manifest = try? HistoryManifest(decoding: bytes) {
        try require(
            (try? HistoryManifest(decoding: manifest.encoded)) == manifest, "\(manifest.summary) doesn't round-trip")
        try require(manifest.layout.isValid && !manifest.summary.isEmpty, "the layout is invalid")
        for (file, next) in zip(manifest.files, manifest.files.dropFirst()) {
            try require(file.blocks.upperBound <= next.blocks.lowerBound, "two files overlap")
        }
        for file in manifest.allFiles {
            try require(
                !file.blocks.isEmpty && file.shards.count == manifest.layout.totalShards, "a file is incomplete")
            names.append(file.name)
        }
    }
    for name in names {
        let isSafe = !["", ".", ".."].contains(name) && !name.utf8.contains { $0 == 0 || $0 == UInt8(ascii: "/") }
        try require(isSafe, "the name \(name) leaves its directory")
    }
}

extension Seeds {
    @Sendable static func manifest() -> [[UInt8]] {
        func file(_ first: Int, count: Int) -> Bencode {
            Bencode([
                "name": Bencode("chain-\(first).ere"), "first": Bencode(first), "count": Bencode(count),
                "last hash": .bytes(noise(32, 1)), "size": Bencode(1_000), "info hash": .bytes(noise(20, 2)),
                "cid": Bencode("bafy"), "shards": .bytes(noise(40, 3)),
            ])
        }
        let manifest = Bencode([
            "version": Bencode(1), "genesis": .bytes(noise(32, 4)), "file blocks": Bencode(8),
            "data shards": Bencode(1),
            "total shards": Bencode(2), "files": .list([file(0, count: 8), file(.max, count: 3)]),
            "snapshot": file(7, count: 1),
        ])
        let entry = MirrorIndex.Entry(name: "a b-00000-5ec1ffb8.ere", blocks: 0..<8, checksum: .zero)
        return [manifest.encoded] + MirrorIndex.contents([entry]).map { Array($0.text.utf8) }
    }
}
