import StarlingBencode
package import StarlingDevP2P
import StarlingPrimitives

extension Metainfo {
    /// The files of a new torrent.
    package enum Content: Hashable, Sendable {
        /// The file `directory/name`.
        case file(length: UInt64)
        /// The lengths of the files, by their paths below `directory/name`. The torrent lists them sorted by path.
        case directory([String: UInt64])
    }

    /// Hashes files, with 1 MiB in memory at a time. The result depends only on the arguments and the files' bytes.
    ///
    /// - Parameter pieceLength: nil for a power of two from 256 KiB to 16 MiB that gives at most about 2,000 pieces.
    package static func create(
        name: String, content: Content, in directory: String, pieceLength: Int? = nil, files access: any FileAccess,
        onRead: (_ bytes: Int) -> Void = { _ in }
    ) throws(MetainfoError) -> Metainfo {
        var (length, list): (Bencode?, Bencode?) = (nil, nil)
        switch content {
        case .file(let bytes): length = Bencode(bytes)
        case .directory(let lengths):
            let sorted: [(key: String, value: UInt64)] = lengths.sorted {
                $0.key.utf8.lexicographicallyPrecedes($1.key.utf8)
            }
            list = .list(sorted.map { Bencode(["length": Bencode($0.value), "path": components(of: $0.key)]) })
        }
        let files: [File] = try FileList.parse(
            Bencode(["length": length, "files": list]), name: FileList.component(Bencode(name)), pieceLength: 1)
        let total: UInt64 = files.reduce(0) { $0 + $1.length }
        let fitting: Int = (18..<24).map { 1 << $0 }.first { total / UInt64($0) < 2048 } ?? 16 << 20
        let pieceLength: Int = try checked(pieceLength: Int64(pieceLength ?? fitting))
        let source = TorrentDirectory(directory, access: access)
        var hashes: [UInt8] = []
        for piece in 0..<(try pieceCount(of: total, pieceLength: pieceLength)) {
            let offset: UInt64 = UInt64(piece) * UInt64(pieceLength)
            let chunks = (offset..<min(total, offset + UInt64(pieceLength))).chunks
            do throws(DiskFailure) {
                hashes += try Hash20.sha1 { update throws(DiskFailure) in
                    for segment in chunks.flatMap({ FileSegment.split($0, in: files) }) {
                        update(try source.read(segment.file.path, exactly: segment.range))
                        onRead(segment.range.count)
                    }
                }.bytes
            } catch {
                throw MetainfoError(error.description)
            }
        }
        let info: Bencode = Bencode([
            "files": list, "length": length, "name": Bencode(name), "piece length": Bencode(pieceLength),
            "pieces": .bytes(hashes),
        ])
        return try Metainfo(info: info.encoded)
    }

    private static func components(of path: String) -> Bencode {
        .list(path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map { .bytes(Array($0)) })
    }
}
