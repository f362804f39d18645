public import StarlingBencode
import StarlingPrimitives

/// The contents of a .torrent file of BitTorrent v1 (BEP 3): the files, and the hash of each piece.
///
/// A value is always valid: its paths are relative, distinct, and can't leave the download directory.
public struct Metainfo: Hashable, Sendable {
    /// A file of a torrent.
    public struct File: Hashable, Sendable {
        /// The path below the download directory, with `/` between its components. It begins with the torrent's name.
        public let path: String
        /// The size in bytes.
        public let length: UInt64
        /// Whether it is a padding file (BEP 47), which consists of zeros and is never written.
        public let isPadding: Bool
        /// The position of its first byte in the concatenation of all files.
        let offset: UInt64
    }

    /// The maximum size of a .torrent file, and of metadata from peers: 16 MiB.
    public static let maxBytes: Int = 16 << 20
    static let maxPieces: Int = maxBytes / Hash20.byteCount
    static let maxPieceLength: Int = 64 << 20
    static let maxFiles: Int = 100_000
    private static let maxValues: Int = 12 * maxFiles

    /// The SHA-1 hash of the `info` dictionary, which identifies the torrent.
    public let infoHash: Hash20
    /// The name of the only file, or of the directory that contains the files.
    public let name: String
    /// The files, in the order in which the pieces cover them.
    public let files: [File]
    /// The size of each piece except the last, in bytes.
    public let pieceLength: Int
    /// Whether peers may come from trackers only (BEP 27), and not from peer exchange or the DHT.
    public let isPrivate: Bool
    /// The URLs of HTTP mirrors (BEP 19). They aren't covered by the info hash.
    public var mirrors: [String] = []
    /// The announce URLs of trackers. They aren't covered by the info hash.
    public var trackers: [String] = []
    /// The `info` dictionary as it was received.
    let info: [UInt8]
    private let hashes: [UInt8]

    /// Parses a .torrent file. Like other clients, it ignores bytes after the dictionary, such as a line break.
    public init(_ bytes: [UInt8]) throws(MetainfoError) {
        let root: Bencode = try Self.parse(bytes, isExact: false)
        guard let value = root["info"],
            let info = try? BencodeReader(bytes[...], maxValues: Self.maxValues).rawValue(at: "info")
        else { throw MetainfoError("the torrent has no info dictionary") }
        try self.init(value, info: Array(info))
        mirrors = (root["url-list"].map { $0.list ?? [$0] } ?? []).compactMap(\.text).filter { !$0.isEmpty }
        let tiers: [Bencode] = root["announce-list"]?.list?.flatMap { $0.list ?? [] } ?? []
        trackers = (tiers.isEmpty ? root["announce"].map { [$0] } ?? [] : tiers).compactMap(\.text)
    }

    /// Parses an `info` dictionary.
    init(info: [UInt8]) throws(MetainfoError) { try self.init(Self.parse(info, isExact: true), info: info) }

    private init(_ value: Bencode, info: [UInt8]) throws(MetainfoError) {
        guard let hashes = value["pieces"]?.bytes else {
            throw MetainfoError("the torrent has no piece hashes; only BitTorrent v1 and hybrid torrents are supported")
        }
        pieceLength = try Self.checked(pieceLength: value["piece length"]?.integer ?? 0)
        name = try FileList.component(value["name.utf-8"] ?? value["name"])
        files = try FileList.parse(value, name: name, pieceLength: pieceLength)
        isPrivate = value["private"]?.integer ?? 0 != 0
        (self.info, self.hashes, infoHash) = (info, hashes, Hash20(sha1Of: info[...]))
        let count: Int = try Self.pieceCount(of: totalLength, pieceLength: pieceLength)
        guard hashes.count == count * Hash20.byteCount else {
            throw MetainfoError("the torrent has \(hashes.count) bytes of hashes, but its \(count) pieces need 20 each")
        }
    }

    /// The size of all files in bytes, including padding.
    public var totalLength: UInt64 { files.last.map { $0.offset + $0.length } ?? 0 }

    /// The number of pieces.
    public var pieceCount: Int { hashes.count / Hash20.byteCount }

    /// The bytes of a .torrent file with the same info hash.
    public var encoded: [UInt8] {
        let tiers: Bencode? = trackers.count > 1 ? .list(trackers.map { .list([Bencode($0)]) }) : nil
        let before: Bencode = Bencode(["announce": trackers.first.map { Bencode($0) }, "announce-list": tiers])
        let after: Bencode = Bencode(["url-list": mirrors.isEmpty ? nil : .list(mirrors.map { Bencode($0) })])
        // Encoding `info` again would change its hash if its keys aren't sorted.
        var bytes: [UInt8] = before.encoded.dropLast()
        bytes += Bencode("info").encoded + info
        return bytes + after.encoded.dropFirst()
    }

    func length(ofPiece piece: Int) -> Int { Int(min(UInt64(pieceLength), totalLength - offset(ofPiece: piece))) }

    func offset(ofPiece piece: Int) -> UInt64 { UInt64(piece) * UInt64(pieceLength) }

    func range(ofPiece piece: Int) -> Range<UInt64> {
        range(of: BlockRange(piece: piece, offset: 0, length: length(ofPiece: piece)))
    }

    func range(of block: BlockRange) -> Range<UInt64> {
        let start = offset(ofPiece: block.piece) + UInt64(block.offset)
        return start..<start + UInt64(block.length)
    }

    func segments(ofPiece piece: Int) -> [FileSegment] { FileSegment.split(range(ofPiece: piece), in: files) }

    func pieces(of file: File) -> Range<Int> {
        let size = UInt64(pieceLength)
        return file.length == 0 ? 0..<0 : Int(file.offset / size)..<Int((file.offset + file.length - 1) / size) + 1
    }

    func hash(ofPiece piece: Int) -> Hash20 {
        Hash20(hashes.dropFirst(piece * Hash20.byteCount).prefix(Hash20.byteCount)) ?? Hash20()
    }

    static func checked(pieceLength: Int64) throws(MetainfoError) -> Int {
        guard (1...Int64(maxPieceLength)).contains(pieceLength) else {
            throw MetainfoError("the piece length is \(pieceLength) bytes; it must be 1 to \(maxPieceLength)")
        }
        return Int(pieceLength)
    }

    static func pieceCount(of length: UInt64, pieceLength: Int) throws(MetainfoError) -> Int {
        guard length > 0 else { throw MetainfoError("the torrent has no content; it needs at least one byte") }
        let count: UInt64 = (length - 1) / UInt64(pieceLength) + 1
        guard count <= maxPieces else {
            throw MetainfoError("the torrent has \(count) pieces, and the limit is \(maxPieces); use larger pieces")
        }
        return Int(count)
    }

    private static func parse(_ bytes: [UInt8], isExact: Bool) throws(MetainfoError) -> Bencode {
        guard bytes.count <= maxBytes else {
            throw MetainfoError("the torrent has \(bytes.count) bytes of metadata; the limit is \(maxBytes)")
        }
        do {
            var reader = BencodeReader(bytes[...], maxValues: maxValues)
            return try isExact ? BencodeReader.parse(bytes[...], maxValues: maxValues) : reader.read()
        } catch {
            throw MetainfoError("not a valid torrent: \(error)")
        }
    }
}
