import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Downloads *runs* (consecutive blocks) from HTTP mirrors (web seeds, BEP 19), with one range request for each file
/// that a run covers.
///
/// A mirror is first probed with a request for one byte, so a dead one never holds blocks or memory. The length and the
/// number of its runs then follow its speed.
struct MirrorDownload: Sendable {
    private struct Mirror: Sendable {
        let url: String
        /// The pieces that it may be asked for now; nil until its first use.
        var offered: Bitfield?
        var isResponsive: Bool = false
        var runBlocks: Int = firstRunBlocks
        var transferCount: Int = 0
        var failures: Int = 0
        var pausedUntil: Instant = Instant(nanoseconds: 0)
        /// When it is asked again for the pieces that it has refused.
        var nextReset: Instant?
        var problem: String?

        var maxTransfers: Int { isResponsive && failures == 0 && runBlocks > firstRunBlocks ? 4 : 1 }
    }

    private struct Transfer: Sendable {
        let mirror: Int
        /// Empty for a probe.
        let blocks: [BlockRange]
        let range: Range<UInt64>
        var segments: ArraySlice<FileSegment>
        var bytes: [UInt8] = []
        var ticket: UInt64 = 0
        var requested: Instant = Instant(nanoseconds: 0)
    }

    /// 1 MiB and 4 MiB.
    private static let firstRunBlocks: Int = 64
    private static let maxRunBlocks: Int = 256
    /// The statuses for a missing or truncated file. Object stores report a missing one as forbidden.
    private static let missingFileStatuses: Set<Int> = [403, 404, 410, 416]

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

    func stop(_ resources: inout TorrentResources) {
        resources.context.effects += transfers.map { .cancelFetch(ticket: $0.ticket) }
    }

    mutating func advance(_ download: inout PieceDownload, _ resources: inout TorrentResources) {
        let now = resources.now
        // Other suppliers may have delivered all blocks of a transfer.
        for place in transfers.indices.reversed() {
            let blocks = transfers[place].blocks
            guard blocks.isEmpty ? download.isComplete : !blocks.contains(where: download.awaits) else { continue }
            resources.context.effects.append(.cancelFetch(ticket: transfers[place].ticket))
            _ = end(transfers.remove(at: place), &download, &resources)
        }
        for index in mirrors.indices where now >= mirrors[index].pausedUntil && !download.isComplete {
            if mirrors[index].offered == nil || mirrors[index].nextReset.map({ now >= $0 }) == true {
                mirrors[index].offered = download.needed
                mirrors[index].nextReset = nil
            }
            while mirrors[index].transferCount < mirrors[index].maxTransfers, resources.admits(.fetch),
                resources.admits(.mirror(mirrors[index].url)), let transfer = nextTransfer(index, &download, &resources)
            {
                mirrors[index].transferCount += 1
                resources.charge(transfer.blocks.count * BlockRange.maxLength)
                _ = proceed(transfer, &download, &resources)
            }
        }
    }

    /// Returns the number of content bytes received, and the delivered blocks that peers were asked for too.
    mutating func fetched(
        _ ticket: UInt64, _ result: Result<[UInt8], FetchFailure>, _ download: inout PieceDownload,
        _ resources: inout TorrentResources
    ) -> (bytes: Int, duplicates: Set<BlockRange>) {
        guard let place = transfers.firstIndex(where: { $0.ticket == ticket }) else { return (0, []) }
        var transfer = transfers.remove(at: place)
        let segment = transfer.segments.removeFirst()
        let index = transfer.mirror
        let failure: FetchFailure
        switch result {
        case .success(let bytes) where bytes.count == segment.range.count:
            mirrors[index].isResponsive = true
            guard !transfer.blocks.isEmpty else { return (0, end(transfer, &download, &resources)) }
            adapt(index, to: resources.now - transfer.requested)
            if transfer.bytes.isEmpty { transfer.bytes = bytes } else { transfer.bytes += bytes }
            return (bytes.count, proceed(transfer, &download, &resources))
        case .success(let bytes): failure = FetchFailure("sent \(bytes.count) bytes instead of \(segment.range.count)")
        case .failure(let error): failure = error
        }
        mirrors[index].isResponsive = failure.status != nil
        // A server without range requests fails the probe, but can still deliver small files.
        if !transfer.blocks.isEmpty || failure.status != 200 {
            resources.metrics.failedFetches += 1
            // The mirror may still have the other files.
            let lacksFile = failure.status.map(Self.missingFileStatuses.contains) ?? false
            if lacksFile {
                for piece in download.metainfo.pieces(of: segment.file) { mirrors[index].offered?[piece] = false }
                // A mirror that lacks thousands of files is asked for one per second on average.
                mirrors[index].nextReset = mirrors[index].nextReset.map { $0 + .seconds(1) }
            }
            let problem = "\(quoted(segment.file.path)): \(String(failure.description.prefix(200)).visible)"
            report(problem, of: index, pausing: !lacksFile, now: resources.now)
        }
        download.abandon([], of: .mirror(index))
        return (0, end(transfer, &download, &resources))
    }

    mutating func hashEnded(_ outcome: PieceOutcome, _ download: inout PieceDownload?, now: Instant) {
        guard case .mirror(let index) = outcome.source else { return }
        guard outcome.isValid else {
            mirrors[index].offered?[outcome.piece] = false
            download?.abandon([], of: .mirror(index))
            return report("piece \(outcome.piece) doesn't match its hash", of: index, pausing: true, now: now)
        }
        mirrors[index].failures = 0
        if mirrors[index].nextReset == nil { mirrors[index].problem = nil }
    }

    private func nextTransfer(_ index: Int, _ download: inout PieceDownload, _ resources: inout TorrentResources)
        -> Transfer?
    {
        let metainfo = download.metainfo
        let supplier = Supplier(mirror: index, pieces: mirrors[index].offered ?? Bitfield())
        func transfer(_ blocks: [BlockRange], _ range: Range<UInt64>) -> Transfer {
            Transfer(
                mirror: index, blocks: blocks, range: range, segments: FileSegment.split(range, in: metainfo.files)[...]
            )
        }
        guard mirrors[index].isResponsive else {
            let file = download.storage.selected.members.lazy.map { metainfo.files[$0] }.first { $0.length > 0 }
            return file.map { transfer([], $0.offset..<$0.offset + 1) }
        }
        // With little memory left, runs get shorter, so that slow mirrors can't take all of it.
        var limit = mirrors[index].runBlocks
        while limit > 1, !resources.hasMemory(4 * limit * BlockRange.maxLength) { limit /= 2 }
        guard resources.admitsMemory(limit * BlockRange.maxLength) else { return nil }
        let pending = transfers.filter { $0.mirror == index }.map(\.range)
        let blocks = download.requestRun(
            from: supplier, limit: limit, besides: { pending.contains(where: metainfo.range(of: $0).overlaps) },
            &resources)
        guard let first = blocks.first, let last = blocks.last else { return nil }
        return transfer(blocks, metainfo.range(of: first).lowerBound..<metainfo.range(of: last).upperBound)
    }

    /// Adjusts a mirror's run length to keep responses within a few seconds, so that the download shows progress and a
    /// failure loses little.
    private mutating func adapt(_ index: Int, to time: Duration) {
        let blocks = mirrors[index].runBlocks
        if time < .seconds(2) { mirrors[index].runBlocks = min(Self.maxRunBlocks, 2 * blocks) }
        if time > .seconds(8) { mirrors[index].runBlocks = max(Self.firstRunBlocks / 4, blocks / 2) }
    }

    private mutating func report(_ problem: String, of index: Int, pausing: Bool, now: Instant) {
        mirrors[index].problem = problem
        mirrors[index].nextReset = mirrors[index].nextReset ?? now + .seconds(60)
        // Concurrent requests that fail together count once.
        guard pausing, now >= mirrors[index].pausedUntil else { return }
        mirrors[index].failures += 1
        mirrors[index].pausedUntil = now + .seconds(1 << min(8, mirrors[index].failures))
    }

    /// Requests the next segment, or ends the transfer.
    private mutating func proceed(
        _ transfer: consuming Transfer, _ download: inout PieceDownload, _ resources: inout TorrentResources
    ) -> Set<BlockRange> {
        while let segment = transfer.segments.first, segment.file.isPadding {
            transfer.bytes += [UInt8](repeating: 0, count: segment.range.count)
            transfer.segments.removeFirst()
        }
        guard let segment = transfer.segments.first else { return end(transfer, &download, &resources) }
        let base = mirrors[transfer.mirror].url
        var url = base
        // Only the URL of a single-file torrent can name the file itself.
        if url.hasSuffix("/") || segment.file.path != download.metainfo.name {
            url += (url.hasSuffix("/") ? "" : "/") + PercentEncoding.encode(segment.file.path.utf8, keeping: "/")
        }
        let request = FetchRequest(url: url, range: segment.range, maxBytes: segment.range.count)
        transfer.ticket = resources.fetch(request, from: base)
        transfer.requested = resources.now
        transfers.append(transfer)
        return []
    }

    /// Stores the blocks that have arrived, and frees the others. Returns the stored ones that peers were asked for too.
    private mutating func end(
        _ transfer: Transfer, _ download: inout PieceDownload, _ resources: inout TorrentResources
    )
        -> Set<BlockRange>
    {
        mirrors[transfer.mirror].transferCount -= 1
        resources.charge(-transfer.blocks.count * BlockRange.maxLength)
        var bytes = transfer.bytes[...]
        var blocks = transfer.blocks[...]
        var duplicates: Set<BlockRange> = []
        while let block = blocks.first, block.length <= bytes.count {
            let peers = download.store(
                bytes.prefix(block.length), block, from: .mirror(transfer.mirror), now: resources.now)
            if peers > 0 { duplicates.insert(block) }
            bytes.removeFirst(block.length)
            blocks.removeFirst()
        }
        if !blocks.isEmpty { download.abandon(Array(blocks), of: .mirror(transfer.mirror)) }
        download.advance(&resources)
        return duplicates
    }
}
