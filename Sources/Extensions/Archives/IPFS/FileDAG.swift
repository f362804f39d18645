/// Builds the balanced UnixFS DAG of a file from its chunks, keeping only the links of one unfinished node per level.
struct FileDAG {
    /// Receives each block, children before their parent.
    typealias Sink = (CID, _ block: [UInt8]) throws(ArchiveError) -> Void

    /// kubo's defaults.
    private static let chunkBytes: Int = 256 << 10
    private static let maxLinks: Int = 174

    private struct Link {
        let cid: CID
        /// The number of the file's bytes below the link.
        let fileSize: Int
        /// The total size of the blocks below the link.
        let treeSize: Int
    }

    /// The links that have no parent yet, from the leaves up.
    private var levels: [[Link]] = []

    /// Reads a file to its end, and returns its root. An empty file has one empty leaf.
    static func root(of file: RawFile, progress: ArchiveProgress, sink: Sink) throws(ArchiveError) -> CID {
        var dag: FileDAG = FileDAG()
        var chunk: [UInt8] = try file.read(chunkBytes)
        repeat {
            guard progress(chunk.count) else { throw .cancelled }
            let cid: CID = CID(.raw, block: chunk)
            try sink(cid, chunk)
            try dag.add(Link(cid: cid, fileSize: chunk.count, treeSize: chunk.count), level: 0, sink)
            chunk = chunk.count < chunkBytes ? [] : try file.read(chunkBytes)
        } while !chunk.isEmpty
        // All leaves have the same depth, so even a single link gets a parent unless it is the root.
        var level: Int = 0
        while level < dag.levels.count - 1 || dag.levels[level].count > 1 {
            try dag.closeNode(level: level, sink)
            level += 1
        }
        return dag.levels[level][0].cid
    }

    private mutating func add(_ link: Link, level: Int, _ sink: Sink) throws(ArchiveError) {
        if level == levels.count { levels.append([]) }
        if levels[level].count == Self.maxLinks { try closeNode(level: level, sink) }
        levels[level].append(link)
    }

    /// Encodes the links of a level as a dag-pb node, and adds that to the level above.
    private mutating func closeNode(level: Int, _ sink: Sink) throws(ArchiveError) {
        let links: [Link] = levels[level]
        levels[level] = []
        let fileSize: Int = links.reduce(0) { $0 + $1.fileSize }
        // UnixFS Data: Type (2 is a file), filesize, blocksizes.
        var data: [UInt8] = Self.field(1, number: 2) + Self.field(3, number: fileSize)
        var block: [UInt8] = []
        for link in links {
            // PBNode.Links, each with Hash, Name and Tsize. dag-pb puts them before PBNode.Data.
            block += Self.field(
                2, Self.field(1, link.cid.bytes) + Self.field(2, []) + Self.field(3, number: link.treeSize))
            data += Self.field(4, number: link.fileSize)
        }
        block += Self.field(1, data)
        let cid: CID = CID(.dagPB, block: block)
        try sink(cid, block)
        let treeSize: Int = links.reduce(block.count) { $0 + $1.treeSize }
        try add(Link(cid: cid, fileSize: fileSize, treeSize: treeSize), level: level + 1, sink)
    }

    /// Protobuf fields: a varint, and length-delimited bytes.
    private static func field(_ tag: UInt8, number: Int) -> [UInt8] { [tag << 3] + number.varint }
    private static func field(_ tag: UInt8, _ bytes: [UInt8]) -> [UInt8] { [tag << 3 | 2] + bytes.count.varint + bytes }
}

extension Int {
    /// The unsigned LEB128 encoding.
    var varint: [UInt8] { self < 0x80 ? [UInt8(self)] : [UInt8(self & 0x7f | 0x80)] + (self >> 7).varint }
}
