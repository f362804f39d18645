import StarlingDevP2P
import StarlingPrimitives

/// The directory `.starling-INFOHASH` beside an unfinished download. For use in jobs.
///
///     progress       a `PieceState` for each piece, and then a `Stamp` for each file; updated in place
///     N.partial      the unverified blocks of piece N, and then a byte for each block, which is 1 once it is written
///     N.unselected   the verified bytes of piece N that belong to unselected files
///
/// Zeros mean that nothing is known. A piece's `writing` state reaches the disk before its bytes, so the next run
/// can tell an edit from a write that a power failure has torn.
struct ResumeData: Sendable {
    enum PieceFile: String, CaseIterable {
        case partial
        case unselected
    }

    enum PieceState: UInt8 {
        case unknown
        case absent
        /// The piece is being written, and a crash may have interrupted that.
        case writing
        /// The piece is written but not synced, so a power failure may have lost it.
        case written
        case durable
    }

    /// The revision of a file after this client's last write or check. The piece states are valid while the file still
    /// has it.
    enum Stamp: Equatable {
        case unknown
        case missing
        case revision(UInt64)

        fileprivate static let byteCount: Int = 9

        init(_ status: FileStatus) { self = status.revision.map(Self.revision) ?? .missing }

        fileprivate init(_ bytes: ArraySlice<UInt8>) {
            let number = UInt64(bigEndianBytes: bytes.dropFirst())
            self = bytes.first == 2 ? .revision(number) : bytes.first == 1 ? .missing : .unknown
        }

        fileprivate var encoded: [UInt8] {
            if case .revision(let number) = self { return [2] + number.wireBytes }
            return [self == .missing ? 1 : 0] + UInt64(0).wireBytes
        }
    }

    struct Progress: Sendable {
        var pieces: [PieceState] = []
        var stamps: [Stamp] = []
        var isStored: Bool = false
    }

    private let metainfo: Metainfo
    private let directory: TorrentDirectory
    private let name: String

    init(_ metainfo: Metainfo, in directory: TorrentDirectory) {
        self.metainfo = metainfo
        self.directory = directory
        name = ".starling-\(metainfo.infoHash)"
    }

    private var progressPath: String { name + "/progress" }

    func path(_ kind: PieceFile, _ piece: Int) -> String { "\(name)/\(piece).\(kind.rawValue)" }

    func exists() throws(DiskFailure) -> Bool { try !directory.list(name).isEmpty }

    func removeAll() throws(DiskFailure) {
        for kind in PieceFile.allCases {
            for piece in try pieces(with: kind) { try directory.remove(path(kind, piece)) }
        }
        try directory.remove(progressPath)
        try directory.remove(name)
    }

    func pieces(with kind: PieceFile) throws(DiskFailure) -> [Int] {
        try directory.list(name).compactMap { entry in
            guard let piece = Int(entry.prefix { $0 != "." }), (0..<metainfo.pieceCount).contains(piece) else {
                return nil
            }
            return entry == "\(piece).\(kind.rawValue)" ? piece : nil
        }
    }

    // MARK: Progress

    var blankProgress: Progress {
        Progress(
            pieces: Array(repeating: .unknown, count: metainfo.pieceCount),
            stamps: Array(repeating: .unknown, count: metainfo.files.count))
    }

    func load() throws(DiskFailure) -> Progress {
        let size = offset(ofStamp: metainfo.files.count)
        let bytes = try directory.read(progressPath, at: 0, count: size)
        guard bytes.count == size else { return blankProgress }
        return Progress(
            pieces: bytes.prefix(metainfo.pieceCount).map { PieceState(rawValue: $0) ?? .unknown },
            stamps: metainfo.files.indices.map { Stamp(bytes[offset(ofStamp: $0)..<offset(ofStamp: $0 + 1)]) },
            isStored: true)
    }

    func save(_ progress: Progress) throws(DiskFailure) {
        try directory.write(progress.pieces.map(\.rawValue)[...], to: progressPath, at: 0)
        // New stamps must never validate old states.
        if progress.isStored { try sync() }
        try directory.write(progress.stamps.flatMap(\.encoded)[...], to: progressPath, at: UInt64(offset(ofStamp: 0)))
        // The directory entries must be durable too.
        for path in [name, "."] { try directory.sync(path) }
    }

    func sync() throws(DiskFailure) { try directory.sync(progressPath) }

    func set(_ state: PieceState, ofPiece piece: Int) throws(DiskFailure) {
        try directory.write([state.rawValue], to: progressPath, at: UInt64(piece))
    }

    func stamp(ofFile index: Int) throws(DiskFailure) -> Stamp {
        Stamp(try directory.read(progressPath, at: UInt64(offset(ofStamp: index)), count: Stamp.byteCount)[...])
    }

    func set(_ stamp: Stamp, ofFile index: Int) throws(DiskFailure) {
        try directory.write(stamp.encoded[...], to: progressPath, at: UInt64(offset(ofStamp: index)))
    }

    private func offset(ofStamp index: Int) -> Int { metainfo.pieceCount + index * Stamp.byteCount }

    // MARK: Partial pieces

    func storedBlocks(ofPiece piece: Int) throws(DiskFailure) -> Bitfield {
        let length = metainfo.length(ofPiece: piece)
        let marks = try directory.read(path(.partial, piece), at: UInt64(length), count: BlockRange.count(in: length))
        return Bitfield(marks.indices.filter { marks[$0] == 1 })
    }

    func store(_ blocks: [Int: [UInt8]], ofPiece piece: Int) throws(DiskFailure) {
        let path = path(.partial, piece)
        for first in blocks.keys.sorted() where blocks[first - 1] == nil {
            var run: [UInt8] = []
            var marks: [UInt8] = []
            while let block = blocks[first + marks.count] {
                run += block
                marks.append(1)
            }
            try directory.write(run[...], to: path, at: UInt64(first * BlockRange.maxLength))
            try directory.write(marks[...], to: path, at: UInt64(metainfo.length(ofPiece: piece) + first))
        }
    }
}
