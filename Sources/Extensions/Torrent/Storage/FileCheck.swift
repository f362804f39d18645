import StarlingBencode
import StarlingDevP2P

/// Finds the pieces that a directory already has, and decides which existing files a download may change. It runs as a
/// series of jobs, and writes nothing.
///
/// A file that is unchanged since its `ResumeData.Stamp` belongs to this download, and its durable pieces aren't hashed.
/// Any other file is only completed. An edit looks like damage, so data that differs from the torrent's is kept.
struct FileCheck: Sendable {
    private struct File: Sendable {
        var status: FileStatus = FileStatus()
        var isUnchanged: Bool = false
        var isIncomplete: Bool = false
        /// The number of its pieces that match their hash. All counts omit pieces in which the file is all zeros.
        var matching: Int = 0
        var differing: Int = 0
        /// The mismatching pieces whose cause may be another file, missing bytes or an interrupted write.
        var uncertain: Int = 0
        /// The uncertain pieces that an earlier run was writing.
        var interrupted: Int = 0
    }

    /// One job hashes about this much, so that it shares the workers and reports progress.
    static let jobBytes: Int = 8 << 20
    private static let jobPieces: Int = 4096

    /// The pieces that the last step has found.
    private(set) var valid: [Int] = []
    private(set) var isFinished: Bool = false
    /// Once it is finished: the progress to store, and the blocks of the partial pieces.
    private(set) var progress: ResumeData.Progress = ResumeData.Progress()
    private(set) var partials: [(piece: Int, blocks: Bitfield)] = []
    private let storage: TorrentStorage
    private let wanted: Bitfield
    private var files: [File] = []
    private var next: Int = 0

    init(_ storage: TorrentStorage, wanted: Bitfield) {
        self.storage = storage
        self.wanted = wanted
    }

    private var metainfo: Metainfo { storage.metainfo }

    mutating func step() throws(DiskFailure) {
        if files.isEmpty { try begin() }
        valid = []
        var hashed = 0
        let end = min(metainfo.pieceCount, next + Self.jobPieces)
        while next < end, hashed < Self.jobBytes {
            if wanted[next] { hashed += try check(next) }
            next += 1
        }
        isFinished = next == metainfo.pieceCount
        guard isFinished, storage.mode != .readOnly else { return }
        for index in storage.selected.members { progress.stamps[index] = try judge(index) }
        for piece in try storage.resume.pieces(with: .partial) where wanted[piece] {
            partials.append((piece, try storage.resume.storedBlocks(ofPiece: piece)))
        }
    }

    private mutating func begin() throws(DiskFailure) {
        progress = storage.mode == .readOnly ? storage.resume.blankProgress : try storage.resume.load()
        files = Array(repeating: File(), count: metainfo.files.count)
        for index in storage.selected.members {
            let file = metainfo.files[index]
            let status = try storage.directory.status(of: file.path)
            // A longer file is refused: its pieces could all match, and truncating it could destroy other data.
            guard status.length <= file.length else {
                let problem = "is longer than the torrent's file of \(file.length) bytes; move it away"
                throw DiskFailure(description: "\(storage.directory.describe(file.path)) \(problem)")
            }
            files[index] = File(status: status, isUnchanged: progress.stamps[index] == ResumeData.Stamp(status))
        }
    }

    /// Returns the number of bytes that it may have read.
    private mutating func check(_ piece: Int) throws(DiskFailure) -> Int {
        let segments = metainfo.segments(ofPiece: piece).filter { !$0.file.isPadding }
        let selected = segments.filter { storage.selected[$0.index] }
        let state = progress.pieces[piece]
        let isUnchanged = selected.allSatisfy { files[$0.index].isUnchanged }
        if state == .durable, isUnchanged, segments.allSatisfy({ files[$0.index].status.length >= $0.range.upperBound })
        {
            valid.append(piece)
            return 0
        }
        let mayExist =
            !(isUnchanged && state == .absent)
            && selected.contains { files[$0.index].status.length > $0.range.lowerBound }
        let (hash, nonzero) = mayExist ? try read(piece) : (nil, [])
        if hash == metainfo.hash(ofPiece: piece) {
            valid.append(piece)
            progress.pieces[piece] = .written
            for index in nonzero { files[index].matching += 1 }
        } else {
            for segment in selected { files[segment.index].isIncomplete = true }
            // A power failure may have torn a piece that wasn't synced.
            let isInterrupted: Bool = state == .writing || state == .written
            progress.pieces[piece] = isInterrupted ? .writing : .absent
            for index in nonzero {
                if isInterrupted { files[index].interrupted += 1 }
                let isEvidence = hash != nil && !isInterrupted
                if isEvidence, segments.count == 1 { files[index].differing += 1 } else { files[index].uncertain += 1 }
            }
        }
        return mayExist ? metainfo.length(ofPiece: piece) : 0
    }

    /// Returns a piece's hash, unless bytes are missing, and the selected files that have bytes other than zero in it.
    private func read(_ piece: Int) throws(DiskFailure) -> (Hash20?, nonzero: [Int]) {
        var nonzero: [Int] = []
        var isWhole = true
        let hash = try Hash20.sha1 { update throws(DiskFailure) in
            for segment in metainfo.range(ofPiece: piece).chunks.flatMap({ FileSegment.split($0, in: metainfo.files) })
            {
                let bytes: [UInt8]
                if storage.selected[segment.index] {
                    bytes = try storage.directory.read(
                        segment.file.path, at: segment.range.lowerBound, count: segment.range.count)
                    if nonzero.last != segment.index, !bytes[...].isAllZero { nonzero.append(segment.index) }
                } else {
                    bytes = (try? storage.read(segment)) ?? []
                }
                isWhole = isWhole && bytes.count == segment.range.count
                if isWhole { update(bytes) }
            }
        }
        return (isWhole ? hash : nil, nonzero)
    }

    /// Returns the stamp that allows writes to a file, or `unknown` if each write must first compare the existing bytes.
    private func judge(_ index: Int) throws(DiskFailure) -> ResumeData.Stamp {
        let file = files[index]
        let entry = metainfo.files[index]
        let stamp = ResumeData.Stamp(file.status)
        guard file.isIncomplete else { return stamp }
        if let link = file.status.link {
            let problem = "it is a symbolic link; remove it, or choose another directory"
            throw DiskFailure(description: "can't write \(storage.directory.describe(link)): \(problem)")
        }
        if file.isUnchanged || storage.mode == .overwrite || file.differing + file.uncertain == 0 { return stamp }
        // A small file can't be verified without its neighbors, and an interrupted write leaves part of a piece.
        let mayBeCopy: Bool = file.matching > 0 || file.status.length == entry.length
        guard file.differing == 0, mayBeCopy || file.interrupted == file.uncertain else {
            throw storage.directory.conflict(at: entry.path)
        }
        return .unknown
    }
}
