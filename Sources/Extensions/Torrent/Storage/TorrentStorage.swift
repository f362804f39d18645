import StarlingBencode
import StarlingDevP2P

/// Reads and writes the verified content of a torrent. For use in jobs.
///
/// A piece can cover selected and unselected files. Its bytes of unselected files are kept in the `ResumeData`, so
/// these files are never created or changed.
struct TorrentStorage: Sendable {
    let metainfo: Metainfo
    let directory: TorrentDirectory
    let mode: TorrentRequest.Mode
    /// The indices of the selected files.
    let selected: Bitfield
    let resume: ResumeData

    init(_ metainfo: Metainfo, _ request: TorrentRequest, access: any FileAccess) throws(MetainfoError) {
        self.metainfo = metainfo
        directory = TorrentDirectory(request.directory, access: access)
        mode = request.mode
        selected = Bitfield(try metainfo.select(request.selection))
        resume = ResumeData(metainfo, in: directory)
    }

    var selectsAll: Bool { selected.count == metainfo.files.count { !$0.isPadding } }

    /// Reads a range within one piece.
    func read(_ range: Range<UInt64>) throws(DiskFailure) -> [UInt8] {
        var bytes: [UInt8] = []
        for segment in FileSegment.split(range, in: metainfo.files) {
            let part = try read(segment)
            if bytes.isEmpty { bytes = part } else { bytes += part }
        }
        return bytes
    }

    func read(_ segment: FileSegment) throws(DiskFailure) -> [UInt8] {
        guard !segment.file.isPadding else { return [UInt8](repeating: 0, count: segment.range.count) }
        let (path, offset) = location(of: segment)
        return try directory.read(path, exactly: offset..<offset + UInt64(segment.range.count))
    }

    /// Writes verified bytes within one piece.
    func write(_ bytes: [UInt8], at offset: UInt64) throws(DiskFailure) {
        var rest = bytes[...]
        for segment in FileSegment.split(offset..<offset + UInt64(bytes.count), in: metainfo.files) {
            let part = rest.prefix(segment.range.count)
            rest = rest.dropFirst(part.count)
            if selected[segment.index] {
                try write(part, to: segment)
            } else if !segment.file.isPadding {
                let (path, offset) = location(of: segment)
                try directory.write(part, to: path, at: offset)
            } else if !part.isAllZero {
                // The client would later serve zeros, and be banned for them.
                throw DiskFailure(description: "the torrent is invalid: a padding file doesn't consist of zeros")
            }
        }
    }

    /// Makes written pieces durable, so that a resumed download needn't hash them.
    func sync(_ pieces: [Int]) throws(DiskFailure) {
        var synced = Bitfield()
        for piece in pieces {
            let segments = metainfo.segments(ofPiece: piece).filter { !$0.file.isPadding }
            // Hashing a small file is faster than syncing it, and the next run may select other files.
            guard segments.allSatisfy({ selected[$0.index] && $0.file.length >= 1 << 20 }) else { continue }
            for segment in segments where !synced[segment.index] {
                try directory.sync(segment.file.path)
                synced[segment.index] = true
            }
            try resume.set(.durable, ofPiece: piece)
        }
    }

    /// Hashes the files that another program has changed during the download, beginning with piece `first`.
    ///
    /// - Returns: the piece at which the next job continues, or nil if all files are intact.
    func recheck(from first: Int) throws(DiskFailure) -> Int? {
        var next = first
        var hashed = 0
        for index in selected.members {
            let file = metainfo.files[index]
            let pieces = metainfo.pieces(of: file).clamped(to: next..<metainfo.pieceCount)
            guard !pieces.isEmpty, try resume.stamp(ofFile: index) != ResumeData.Stamp(directory.status(of: file.path))
            else { continue }
            for piece in pieces {
                guard hashed < FileCheck.jobBytes else { return piece }
                let hash = try Hash20.sha1 { update throws(DiskFailure) in
                    for chunk in metainfo.range(ofPiece: piece).chunks { update(try read(chunk)) }
                }
                guard hash == metainfo.hash(ofPiece: piece) else {
                    let problem =
                        "was changed or deleted during the download; download it again, and allow overwriting (--overwrite)"
                    throw DiskFailure(description: "\(directory.describe(file.path)) \(problem)")
                }
                hashed += metainfo.pieceLength
            }
            next = pieces.upperBound
        }
        return nil
    }

    /// Creates the empty files, which no piece covers. If all files are complete, it syncs them and removes the
    /// resume data.
    func finish(unsynced: [Int]) throws(DiskFailure) {
        guard mode != .readOnly else { return }
        for (index, file) in metainfo.files.enumerated() where file.length == 0 && selected[index] {
            if try directory.status(of: file.path).revision == nil { try directory.write([], to: file.path, at: 0) }
        }
        guard selectsAll else { return try sync(unsynced) }
        if try resume.exists() { try directory.sync(all: selected.members.map { metainfo.files[$0].path }) }
        try resume.removeAll()
    }

    /// Overwrites data only in a file that `FileCheck` has accepted, and that no other program has changed since.
    private func write(_ bytes: ArraySlice<UInt8>, to segment: FileSegment) throws(DiskFailure) {
        let (path, offset) = location(of: segment)
        let stamp = try resume.stamp(ofFile: segment.index)
        let status = try directory.status(of: path)
        let isUnchanged = stamp == ResumeData.Stamp(status)
        if !isUnchanged, mode != .overwrite {
            let old = try directory.read(path, at: offset, count: bytes.count)[...]
            if old == bytes { return }
            let hasAppeared = stamp == .missing && status.length > 0
            guard !hasAppeared, old.isPartialCopy(of: bytes) else { throw directory.conflict(at: path) }
        }
        try directory.write(bytes, to: path, at: offset)
        try resume.set(isUnchanged ? ResumeData.Stamp(directory.status(of: path)) : .unknown, ofFile: segment.index)
    }

    private func location(of segment: FileSegment) -> (path: String, offset: UInt64) {
        guard !selected[segment.index] else { return (segment.file.path, segment.range.lowerBound) }
        let position = segment.file.offset + segment.range.lowerBound
        let (piece, offset) = position.quotientAndRemainder(dividingBy: UInt64(metainfo.pieceLength))
        return (resume.path(.unselected, Int(piece)), offset)
    }
}

extension ArraySlice<UInt8> {
    /// Whether it differs from `whole` only in holes: runs of zeros that reach one of its ends, or span a disk sector.
    fileprivate func isPartialCopy(of whole: ArraySlice<UInt8>) -> Bool {
        var index: Int = startIndex
        while index < endIndex {
            guard self[index] != whole[whole.startIndex + index - startIndex] else {
                index += 1
                continue
            }
            guard self[index] == 0 else { return false }
            let before: Int? = self[..<index].lastIndex { $0 != 0 }
            guard let after = self[index...].firstIndex(where: { $0 != 0 }) else { return true }
            if let before, after - before <= 512 { return false }
            index = after
        }
        return true
    }

    var isAllZero: Bool {
        withUnsafeBytes { bytes in
            var offset = 0
            while offset + 8 <= bytes.count, bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self) == 0 {
                offset += 8
            }
            return bytes[offset...].allSatisfy { $0 == 0 }
        }
    }
}
