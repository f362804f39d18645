import StarlingArchives
package import StarlingBencode
package import StarlingPrimitives

/// The list of a chain's history files. It only locates blocks, and proves nothing about them.
///
/// docs/specs/history.md describes the encoding.
package struct HistoryManifest: Hashable, Sendable {
    /// How history is cut into files, and files into shards.
    package struct Layout: Hashable, Sendable {
        /// The limit is that of the ere format.
        package static let fileBlockCounts: ClosedRange<Int> = 1...8_192

        package var fileBlocks: Int = 8_192
        /// The number of shards that restore a file.
        package var dataShards: Int = 8
        package var totalShards: Int = 64

        package init() {}

        package var isValid: Bool { Self.fileBlockCounts.contains(fileBlocks) && (try? code) != nil }

        var summary: String { "\(fileBlocks) blocks per file and \(dataShards) of \(totalShards) shards" }

        var code: ErasureCode { get throws { try ErasureCode(dataShards: dataShards, totalShards: totalShards) } }
    }

    /// An ere file, or a state snapshot.
    package struct File: Hashable, Sendable {
        package var name: String
        /// For a snapshot, the one block whose state it holds.
        package var blocks: Range<UInt64>
        package var lastHash: Hash32
        package var size: UInt64
        package var infoHash: Hash20
        package var cid: String
        /// The info hashes of the shards, by index.
        package var shards: [Hash20]

        func shardName(_ index: Int) -> String { "\(name).shard\(index)" }
    }

    /// Mainnet's 3,000 files take 4.5 MB.
    static let maxBytes: Int = 16 << 20
    /// The limit on bencoded values. A file's entry has 17 values in at least 170 bytes.
    private static let maxValues: Int = maxBytes / 10
    private static let maxFileBytes: UInt64 = 1 << 40
    private static let version: Int = 1

    package var genesis: Hash32
    package var layout: Layout
    /// The ere files, in ascending order and without overlaps. Blocks that the publisher lacks are left out.
    package var files: [File]
    package var snapshot: File?

    package var allFiles: [File] { files + (snapshot.map { [$0] } ?? []) }

    /// Such as `3 files with blocks 0 to 20000 (4.2 MB)`.
    package var summary: String {
        guard let first = files.first, let last = files.last else { return "no files yet" }
        let size: UInt64 = allFiles.reduce(0) { $0 + $1.size }
        return
            "\(files.count) \(files.count == 1 ? "file" : "files") with \((first.blocks.lowerBound..<last.blocks.upperBound).blockText)"
            + (snapshot == nil ? "" : ", and a state snapshot") + " (\(formatSize(size)))"
    }

    func checkGenesis(_ local: Hash32) throws(HistoryError) {
        guard genesis != local else { return }
        throw .invalid(
            "the name belongs to the chain with genesis block \(genesis), and this one has \(local): choose "
                + "the chain with --network or --genesis, and its data directory with --datadir. A new chain needs a new name"
        )
    }

    package var encoded: [UInt8] {
        Bencode([
            "version": Bencode(Self.version), "genesis": .bytes(genesis.bytes),
            "file blocks": Bencode(layout.fileBlocks),
            "data shards": Bencode(layout.dataShards), "total shards": Bencode(layout.totalShards),
            "files": .list(files.map(\.encoded)), "snapshot": snapshot?.encoded,
        ]).encoded
    }
}

extension HistoryManifest {
    package init(decoding bytes: [UInt8]) throws(HistoryError) {
        guard let root = try? BencodeReader.parse(bytes[...], maxValues: Self.maxValues),
            let version = root["version"]?.integer
        else { throw .invalid("the name doesn't point to a history manifest: check the name with its publisher") }
        guard version == Self.version else {
            throw .invalid(
                "the manifest has version \(version), and this release reads version \(Self.version): upgrade Starling")
        }
        func number(_ key: String) -> Int { root[key]?.integer.flatMap(Int.init(exactly:)) ?? 0 }
        var layout: Layout = Layout()
        (layout.fileBlocks, layout.dataShards) = (number("file blocks"), number("data shards"))
        layout.totalShards = number("total shards")
        guard layout.isValid, let genesis = root["genesis"]?.bytes.flatMap({ Hash32($0) }),
            let list = root["files"]?.list
        else { throw Self.malformed("its header") }
        self.init(genesis: genesis, layout: layout, files: [])
        for item in list {
            guard let file = Self.file(item, layout), file.blocks.lowerBound >= files.last?.blocks.upperBound ?? 0
            else {
                throw Self.malformed("file \(files.count + 1) of \(list.count)")
            }
            files.append(file)
        }
        guard let item = root["snapshot"] else { return }
        snapshot = Self.file(item, layout)
        guard snapshot?.blocks.count == 1 else { throw Self.malformed("its snapshot") }
    }

    private static func malformed(_ part: String) -> HistoryError {
        .invalid("the manifest is malformed at \(part): report this to its publisher")
    }

    private static func file(_ item: Bencode, _ layout: Layout) -> File? {
        func number(_ key: String) -> UInt64? { item[key]?.integer.flatMap(UInt64.init(exactly:)) }
        guard let name = item["name"]?.text, isPlain(name), let cid = item["cid"]?.text, isPlain(cid),
            let first = number("first"), let count = number("count"), (1...UInt64(layout.fileBlocks)).contains(count),
            let size = number("size"), (1...maxFileBytes).contains(size),
            let lastHash = item["last hash"]?.bytes.flatMap({ Hash32($0) }),
            let infoHash = item["info hash"]?.bytes.flatMap({ Hash20($0) }),
            let shards = item["shards"]?.bytes, shards.count == layout.totalShards * Hash20.byteCount
        else { return nil }
        let starts: StrideTo<Int> = stride(from: 0, to: shards.count, by: Hash20.byteCount)
        return File(
            name: name, blocks: first..<first + count, lastHash: lastHash, size: size, infoHash: infoHash, cid: cid,
            shards: starts.compactMap { Hash20(shards[$0..<$0 + Hash20.byteCount]) })
    }

    /// Whether a text is safe as a file name and on a terminal.
    private static func isPlain(_ text: String) -> Bool {
        (1...200).contains(text.utf8.count) && text.first != "."
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }
}

extension HistoryManifest.File {
    fileprivate var encoded: Bencode {
        Bencode([
            "name": Bencode(name), "first": Bencode(blocks.lowerBound), "count": Bencode(blocks.count),
            "last hash": .bytes(lastHash.bytes), "size": Bencode(size), "info hash": .bytes(infoHash.bytes),
            "cid": Bencode(cid), "shards": .bytes(shards.flatMap(\.bytes)),
        ])
    }
}
