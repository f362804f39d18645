import StarlingArchives
import StarlingBlocks
import StarlingEngines
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie

private let versionEntry: [UInt8] = [0x65, 0x32, 0, 0, 0, 0, 0, 0]
/// The entry types of a header, a body and slim receipts.
private let componentTypes: [UInt64] = [0x03, 0x04, 0x0a]

/// ere and era1 archives: any entries, and any blocks under valid checksums and a valid index.
func fuzzEre(_ bytes: [UInt8]) throws(BrokenProperty) {
    let directory = FuzzDirectory()
    defer { withExtendedLifetime(directory) {} }
    let path = try directory.write(bytes.starts(with: versionEntry) ? bytes : archive(of: bytes), as: "archive")
    let claimed = BlockFile.blocks(ofArchive: path)
    guard var file = try? BlockFile(path) else { return }
    var parent: Hash32?
    while let filed = try? file.next() {
        let block = filed.block
        try require(parent ?? block.header.parentHash == block.header.parentHash, "a block doesn't link to its parent")
        try require(
            BodyRules.brokenRule(of: block.body, header: block.header) == nil, "a body doesn't match its header")
        parent = block.hash
        guard case .ere = file else { continue }
        let root = filed.receipts.map { OrderedTrie.root(of: $0.map(\.consensusEncoding)) }
        try require(root == nil || root == block.header.receiptsRoot, "receipts don't match their header")
        try require(claimed?.contains(block.number) ?? true, "block \(block.number) is outside the file's range")
    }
}

/// Builds an ere file from the header, body and receipts of each block.
private func archive(of program: [UInt8]) -> [UInt8] {
    func word(_ value: UInt64) -> [UInt8] { withUnsafeBytes(of: value.littleEndian, Array.init) }
    func entry(_ type: UInt64, _ content: [UInt8]) -> [UInt8] { word(type | UInt64(content.count) << 16) + content }
    var input = FuzzInput(program)
    var file = versionEntry
    var positions: [Int] = []
    var first: UInt64?
    while !input.isAtEnd {
        for type in componentTypes {
            let content = input.block()
            first = first ?? (try? Header(rlp: content))?.number ?? 0
            positions.append(file.count)
            file += entry(type, SnappyFrames.compress(content))
        }
    }
    let offsets = positions.map { UInt64(truncatingIfNeeded: $0 - file.count) }
    let counts = [componentTypes.count, positions.count / componentTypes.count].map { UInt64($0) }
    return file + entry(0x3267, ([first ?? 0] + offsets + counts).flatMap(word))
}

extension Seeds {
    @Sendable static func ere() -> [[UInt8]] {
        guard let chain = FixedChain.shared, var writer = try? EreWriter(0...2, of: chain.store) else { return [] }
        var ere: [UInt8] = []
        while let bytes = try? writer.next() { ere += bytes }
        var era1: [UInt8] = []
        var era1Writer = EraWriter()
        var program = FuzzOutput()
        for (block, total) in zip(chain.blocks, chain.totalDifficulties).prefix(2) {
            let receipts = (try? chain.store.receipts(block.hash)) ?? []
            era1 += era1Writer.append(block, receipts: receipts, totalDifficulty: total)
            let slim = list { list in for receipt in receipts { receipt.encodeWithoutBloom(to: &list) } }
            for content in [block.header.rlp, block.body.rlp, slim] { program.put(block: content) }
        }
        return [ere, era1 + era1Writer.finish().bytes, program.bytes]
    }
}
