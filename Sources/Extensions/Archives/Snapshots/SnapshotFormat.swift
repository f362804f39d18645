import StarlingBlocks
import StarlingFiles
import StarlingPrimitives

/// The framing of a snapshot file: a fixed header, then records that each begin with their length.
enum SnapshotFormat {
    static let magic: [UInt8] = Array("starling-state\n".utf8)
    static let version: UInt8 = 1
    static let headerBytes: Int = 120
    static let lengthBytes: Int = 4
    /// The soft limit of a response. It is small enough to keep the trie of a range proof within a few megabytes.
    static let rangeBytes: Int = 512 << 10
    static let maxRecordBytes: Int = 4 << 20

    static func header(of snapshot: StateSnapshot) -> [UInt8] {
        let block: [UInt8] = bytes(of: snapshot.block.number) + snapshot.block.hash.bytes
        return magic + [version] + snapshot.genesisHash.bytes + block + snapshot.root.bytes
    }

    static func bytes(of value: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: value.bigEndian, Array.init) }
}

/// Reads the header and the records of a snapshot file, which may be compressed.
struct SnapshotReader {
    private var file: FileReader
    private var offset: Int = 0

    init(_ path: String) throws(SnapshotError) {
        guard path != "-" else { throw .notRereadable }
        do throws(InputError) { file = try FileReader(path, .state) } catch { throw .input(error) }
    }

    /// Returns the file's claims, which the caller must compare with a trusted header.
    mutating func readHeader() throws(SnapshotError) -> StateSnapshot {
        guard try read(upTo: SnapshotFormat.magic.count) == SnapshotFormat.magic else { throw .notSnapshot }
        guard file.progress != nil else { throw .notRereadable }
        let version: UInt8 = try read(1)[0]
        guard version == SnapshotFormat.version else { throw .unsupportedVersion(version) }
        let genesis: Hash32 = try readHash()
        let block: BlockID = BlockID(number: try readNumber(8), hash: try readHash())
        return StateSnapshot(genesisHash: genesis, block: block, root: try readHash())
    }

    mutating func readRecord() throws(SnapshotError) -> [UInt8] {
        let start: Int = offset
        let length: UInt64 = try readNumber(SnapshotFormat.lengthBytes)
        guard length <= SnapshotFormat.maxRecordBytes else {
            throw .damaged(
                offset: start, reason: "a record of \(length) bytes; the limit is \(SnapshotFormat.maxRecordBytes)")
        }
        return try read(Int(length))
    }

    mutating func expectEnd() throws(SnapshotError) {
        let end: Int = offset
        guard try read(upTo: 1).isEmpty else { throw .damaged(offset: end, reason: "data follows the complete state") }
    }

    private mutating func readHash() throws(SnapshotError) -> Hash32 { Hash32(try read(Hash32.byteCount)) ?? .zero }

    private mutating func readNumber(_ count: Int) throws(SnapshotError) -> UInt64 {
        UInt64(bigEndianBytes: try read(count))
    }

    private mutating func read(_ count: Int) throws(SnapshotError) -> [UInt8] {
        let bytes: [UInt8] = try read(upTo: count)
        guard bytes.count == count else { throw .truncated(offset: offset) }
        return bytes
    }

    private mutating func read(upTo count: Int) throws(SnapshotError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            let piece: [UInt8]
            do throws(InputError) { piece = try file.read(upTo: count - bytes.count) } catch { throw .input(error) }
            guard !piece.isEmpty else { break }
            bytes += piece
        }
        offset += bytes.count
        return bytes
    }
}
