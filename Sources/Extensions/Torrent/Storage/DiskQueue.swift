import StarlingBencode
import StarlingSansIO

/// The result of verifying a downloaded piece.
struct PieceOutcome: Sendable {
    let piece: Int
    let isValid: Bool
    let source: PieceSource
}

/// The writes of one torrent. One job at a time performs them in order.
struct DiskQueue: Sendable {
    enum Operation: Sendable {
        case save(ResumeData.Progress)
        /// Write unverified blocks to the piece's partial file.
        case store(piece: Int, blocks: [Int: [UInt8]])
        /// Hash a piece from these blocks and its partial file, and write it to the torrent's files if it is valid.
        case verify(piece: Int, blocks: [Int: [UInt8]], PieceSource)
        case discard(piece: Int)
        case sync(pieces: [Int])

        fileprivate var bytes: Int {
            switch self {
            case .store(_, let blocks), .verify(_, let blocks, _): blocks.count * BlockRange.maxLength
            case .save, .discard, .sync: 0
            }
        }
    }

    /// Written pieces are synced at this size or age, which bounds how much must be hashed again after a crash.
    private static let syncBytes: Int = 64 << 20
    private static let syncDelay: Duration = .seconds(5)

    let storage: TorrentStorage
    /// The size of the blocks that wait or are being written.
    private(set) var bytes: Int = 0
    /// The initial resume data, saved with the first write, so a download that has received nothing leaves no files.
    private var unsaved: ResumeData.Progress?
    private var waiting: [Operation] = []
    private var unsynced: [Int] = []
    private var nextSync: Instant?
    /// The next piece of the final check; nil if the files were complete from the start.
    private var nextRecheck: Int?
    private var isFinished: Bool = false

    init(_ storage: TorrentStorage) { self.storage = storage }

    var isBusy: Bool { bytes > 0 || nextSync != nil }

    /// Records the result of the initial check of an incomplete download.
    mutating func begin(_ progress: ResumeData.Progress, verified: Bitfield) {
        unsaved = progress
        nextRecheck = 0
        if verified.count > 0 { append(.sync(pieces: verified.members.filter { progress.pieces[$0] == .written })) }
    }

    mutating func append(_ operation: Operation) {
        if let progress = unsaved.take() { waiting.append(.save(progress)) }
        waiting.append(operation)
        bytes += operation.bytes
    }

    /// Starts the next job, unless one is running. The last job of a complete download ends with `finished`.
    mutating func advance(isComplete: Bool, _ resources: inout TorrentResources) {
        if !isComplete, let due = nextSync,
            resources.now >= due || unsynced.count * storage.metainfo.pieceLength >= Self.syncBytes
        {
            nextSync = nil
            append(.sync(pieces: exchange(&unsynced, with: [])))
        }
        let limit = TorrentResources.Limit.disk(storage.metainfo.infoHash)
        guard !isFinished, isComplete || !waiting.isEmpty, resources.admits(limit) else { return }
        guard !waiting.isEmpty else {
            isFinished = true
            nextSync = nil
            return resources.runOnDisk("torrent finish", within: limit) {
                [storage, unsynced, nextRecheck] () throws(DiskFailure) in
                if let nextRecheck, let next = try storage.recheck(from: nextRecheck) { return .rechecked(next: next) }
                try storage.finish(unsynced: unsynced)
                return .finished
            }
        }
        resources.runOnDisk("torrent write", within: limit) {
            [storage, batch = exchange(&waiting, with: [])] () throws(DiskFailure) in
            .written(try storage.perform(batch), bytes: batch.reduce(0) { $0 + $1.bytes })
        }
    }

    mutating func jobEnded(_ outcomes: [PieceOutcome], bytes written: Int, now: Instant) {
        bytes -= written
        unsynced += outcomes.filter(\.isValid).map(\.piece)
        if !unsynced.isEmpty, nextSync == nil { nextSync = now + Self.syncDelay }
    }

    mutating func continueRecheck(at piece: Int) {
        nextRecheck = piece
        isFinished = false
    }
}

extension TorrentStorage {
    /// A piece in memory that is valid, and marked as being written.
    private typealias MarkedPiece = (piece: Int, blocks: [[UInt8]])

    fileprivate func perform(_ batch: [DiskQueue.Operation]) throws(DiskFailure) -> [PieceOutcome] {
        var outcomes: [PieceOutcome] = []
        var marked: [MarkedPiece] = []
        for operation in batch { if let outcome = try perform(operation, &marked) { outcomes.append(outcome) } }
        // The marks of a batch share one sync.
        if !marked.isEmpty { try resume.sync() }
        for (index, (piece, blocks)) in marked.enumerated() {
            var bytes: [UInt8] = []
            for block in blocks { bytes += block }
            try write(bytes, at: 0, ofPiece: piece, unwritten: marked[index...].lazy.map(\.piece))
            try resume.set(.written, ofPiece: piece)
        }
        return outcomes
    }

    private func perform(_ operation: DiskQueue.Operation, _ marked: inout [MarkedPiece]) throws(DiskFailure)
        -> PieceOutcome?
    {
        switch operation {
        case .save(let progress): try resume.save(progress)
        case .store(let piece, let blocks): try resume.store(blocks, ofPiece: piece)
        case .discard(let piece): try directory.remove(resume.path(.partial, piece))
        case .sync(let pieces): try sync(pieces)
        case .verify(let piece, let blocks, let source):
            let count = BlockRange.count(in: metainfo.length(ofPiece: piece))
            if blocks.count == count {
                let ordered: [[UInt8]] = (0..<count).map { blocks[$0] ?? [] }
                let hash = try Hash20.sha1 { update throws(DiskFailure) in for block in ordered { update(block) } }
                let isValid: Bool = hash == metainfo.hash(ofPiece: piece)
                if isValid {
                    try resume.set(.writing, ofPiece: piece)
                    marked.append((piece, ordered))
                }
                return PieceOutcome(piece: piece, isValid: isValid, source: source)
            }
            try resume.store(blocks, ofPiece: piece)
            // The sender isn't to blame if the partial file was deleted.
            let isWhole = try resume.storedBlocks(ofPiece: piece).count == count
            let isValid = isWhole ? try commitPartialFile(piece) : false
            try directory.remove(resume.path(.partial, piece))
            return PieceOutcome(piece: piece, isValid: isValid, source: isWhole ? source : .unknown)
        }
        return nil
    }

    /// - Parameter unwritten: the marked pieces that won't be written if this write fails.
    private func write(_ bytes: [UInt8], at offset: UInt64, ofPiece piece: Int, unwritten: some Sequence<Int>)
        throws(DiskFailure)
    {
        do {
            try write(bytes, at: metainfo.offset(ofPiece: piece) + offset)
        } catch {
            // The next run must not take the unrelated data for an interrupted write.
            if error.isConflict { for piece in unwritten { try resume.set(.unknown, ofPiece: piece) } }
            throw error
        }
    }

    private func commitPartialFile(_ piece: Int) throws(DiskFailure) -> Bool {
        let path = resume.path(.partial, piece)
        func matches(copying: Bool) throws(DiskFailure) -> Bool {
            let hash = try Hash20.sha1 { update throws(DiskFailure) in
                for chunk in (0..<UInt64(metainfo.length(ofPiece: piece))).chunks {
                    let bytes = try directory.read(path, exactly: chunk)
                    update(bytes)
                    if copying { try write(bytes, at: chunk.lowerBound, ofPiece: piece, unwritten: [piece]) }
                }
            }
            return hash == metainfo.hash(ofPiece: piece)
        }
        guard try matches(copying: false) else { return false }
        try resume.set(.writing, ofPiece: piece)
        try resume.sync()
        guard try matches(copying: true) else {
            let problem = "was changed by another process; run only one download of a torrent in a directory"
            throw DiskFailure(description: "\(directory.describe(path)) \(problem)")
        }
        try resume.set(.written, ofPiece: piece)
        return true
    }
}
