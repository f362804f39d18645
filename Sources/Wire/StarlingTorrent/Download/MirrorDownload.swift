import Primitives
import SansIO
import StarlingSockets

/// Downloads pieces from HTTP mirrors (BEP 19), with one range request for each file that a piece covers.
struct MirrorDownload: Sendable {
    private struct Mirror: Sendable {
        let url: String
        /// The pieces that it may be asked for now; nil until its first use.
        var offered: Bitfield?
        var failures: Int = 0
        var pausedUntil: Instant = Instant(nanoseconds: 0)
        /// When it is asked again for the pieces that it has refused.
        var nextReset: Instant?
        var problem: String?
    }

    private struct Transfer: Sendable {
        let mirror: Int
        let piece: Int
        let started: Instant
        var segments: ArraySlice<TorrentStorage.Segment>
        var bytes: [UInt8] = []
        var ticket: UInt64 = 0
    }

    private static let transfersPerMirror: Int = 4

    private var mirrors: [Mirror]
    private var transfers: [Transfer] = []

    init(urls: [String]) { mirrors = urls.map { Mirror(url: $0) } }

    var isBusy: Bool { !transfers.isEmpty }

    var problems: [String] {
        mirrors.compactMap { mirror in mirror.problem.map { "mirror \(quoted(mirror.url)): \($0)" } }
    }

    func nextAttempt(after now: Instant) -> Instant? {
        mirrors.map { $0.pausedUntil > now ? $0.pausedUntil : $0.nextReset ?? now }.min()
    }

    mutating func advance(_ download: inout PieceDownload, _ resources: inout TorrentResources) {
        let now: Instant = resources.now
        // Peers may take over from a mirror that hangs.
        for transfer in transfers where now >= transfer.started + .seconds(10) {
            download.setMirrored(transfer.piece, false)
        }
        for index in mirrors.indices where now >= mirrors[index].pausedUntil {
            if mirrors[index].offered == nil || mirrors[index].nextReset.map({ now >= $0 }) == true {
                var all: Bitfield = Bitfield()
                for piece in 0..<download.metainfo.pieceCount { all[piece] = true }
                for transfer in transfers where transfer.mirror == index { all[transfer.piece] = false }
                (mirrors[index].offered, mirrors[index].nextReset) = (all, nil)
            }
            let limit: Int = mirrors[index].failures > 0 ? 1 : Self.transfersPerMirror
            while transfers.count(where: { $0.mirror == index }) < limit, resources.admits(.fetch),
                let piece = download.pieceForMirror(offering: mirrors[index].offered ?? Bitfield(), &resources)
            {
                mirrors[index].offered?[piece] = false
                let start: UInt64 = download.metainfo.offset(ofPiece: piece)
                let segments: [TorrentStorage.Segment] = TorrentStorage.segments(
                    of: start..<start + UInt64(download.metainfo.length(ofPiece: piece)), in: download.metainfo.files)
                proceed(
                    Transfer(mirror: index, piece: piece, started: now, segments: segments[...]), &download, &resources)
            }
        }
    }

    /// Returns the number of content bytes received.
    mutating func fetched(
        _ ticket: UInt64, _ result: Result<[UInt8], FetchFailure>, _ download: inout PieceDownload,
        _ resources: inout TorrentResources
    ) -> Int {
        guard let place = transfers.firstIndex(where: { $0.ticket == ticket }) else { return 0 }
        var transfer: Transfer = transfers.remove(at: place)
        guard let segment = transfer.segments.popFirst() else { return 0 }
        let failure: FetchFailure
        switch result {
        case .success(let bytes) where bytes.count == segment.range.count:
            transfer.bytes += bytes
            proceed(transfer, &download, &resources)
            return bytes.count
        case .success(let bytes): failure = FetchFailure("sent \(bytes.count) bytes instead of \(segment.range.count)")
        case .failure(let error): failure = error
        }
        resources.metrics.failedFetches += 1
        resources.release(download.metainfo.length(ofPiece: transfer.piece))
        download.setMirrored(transfer.piece, false)
        let problem: String = "\(quoted(segment.file.path)): \(failure.description.prefix(200).description.visible)"
        if failure.status == 404 {
            // The mirror may still have the other files.
            let (file, length): (Metainfo.File, UInt64) = (segment.file, UInt64(download.metainfo.pieceLength))
            for piece in file.offset / length...(file.offset + file.length - 1) / length {
                mirrors[transfer.mirror].offered?[Int(piece)] = false
            }
            note(problem, of: transfer.mirror, pausing: false, now: resources.now)
        } else {
            mirrors[transfer.mirror].offered?[transfer.piece] = true
            note(problem, of: transfer.mirror, pausing: true, now: resources.now)
        }
        return 0
    }

    mutating func hashEnded(piece: Int, from mirror: Int, isValid: Bool, now: Instant) {
        guard isValid else {
            mirrors[mirror].offered?[piece] = false
            return note("piece \(piece) doesn't match its hash", of: mirror, pausing: true, now: now)
        }
        mirrors[mirror].failures = 0
        if mirrors[mirror].nextReset == nil { mirrors[mirror].problem = nil }
    }

    private mutating func note(_ problem: String, of index: Int, pausing: Bool, now: Instant) {
        mirrors[index].problem = problem
        mirrors[index].nextReset = mirrors[index].nextReset ?? now + .seconds(60)
        // Concurrent requests that fail together count once.
        guard pausing, now >= mirrors[index].pausedUntil else { return }
        mirrors[index].failures += 1
        mirrors[index].pausedUntil = now + .seconds(1 << min(8, mirrors[index].failures))
    }

    /// Requests the next segment, or passes on the complete piece.
    private mutating func proceed(
        _ transfer: consuming Transfer, _ download: inout PieceDownload, _ resources: inout TorrentResources
    ) {
        while let segment = transfer.segments.first, segment.file.isPadding {
            transfer.bytes += repeatElement(0, count: segment.range.count)
            transfer.segments.removeFirst()
        }
        guard let segment = transfer.segments.first else {
            mirrors[transfer.mirror].offered?[transfer.piece] = true
            download.hash(transfer.bytes, piece: transfer.piece, from: .mirror(transfer.mirror), &resources)
            return download.setMirrored(transfer.piece, false)
        }
        var url: String = mirrors[transfer.mirror].url
        // Only the URL of a single-file torrent can name the file itself.
        if url.hasSuffix("/") || segment.file.path != download.metainfo.name {
            url += (url.hasSuffix("/") ? "" : "/") + PercentEncoding.encode(segment.file.path.utf8, keeping: "/")
        }
        transfer.ticket = resources.fetch(FetchRequest(url: url, range: segment.range, maxBytes: segment.range.count))
        transfers.append(transfer)
    }
}
