import StarlingDevP2P
import StarlingSansIO

/// The pieces of one torrent: which are verified, which are being downloaded, and which blocks to request next.
struct PieceDownload: Sendable {
    /// Rarest first compares this many candidates, so that a choice takes constant time in a large torrent.
    private static let sampleSize: Int = 1024
    private static let maxPartials: Int = 512
    /// A piece's blocks go to its partial file when there are this many (1 MiB), or when none has arrived for a while.
    private static let maxBufferedBlocks: Int = 64
    private static let bufferTime: Duration = .seconds(2)
    /// Nothing is requested while this much waits for the disk, so a fast link can't outrun it.
    private static let maxQueuedBytes: Int = 4 << 20

    let metainfo: Metainfo
    /// The size of the pieces that cover the selected files.
    let wantedBytes: UInt64
    private(set) var verified: Bitfield = Bitfield()
    private(set) var verifiedBytes: UInt64 = 0
    /// The wanted pieces that aren't verified.
    private(set) var needed: Bitfield
    private var disk: DiskQueue
    /// The pieces that aren't needed, are being hashed, or are being downloaded.
    private var claimed: Bitfield
    /// For each piece, how often it failed its hash check without a single sender to blame.
    private var suspect: [Int: Int] = [:]
    private var partials: [PartialPiece] = []
    /// The memory for the blocks that are requested from peers, buffered, or queued for the disk.
    private var reservedBytes: Int = 0
    /// The number of peers that have each piece. It is empty while none has any, and when all pieces are verified.
    private var availability: [Int32] = []
    /// Seeds (`TorrentPeer.isOrigin`) aren't asked for pieces that more peers than this have; nil for no limit.
    private var maxHoldersForOrigins: Int32?

    init(_ storage: TorrentStorage) {
        let metainfo = storage.metainfo
        let all = 0..<metainfo.pieceCount
        let covering = storage.selected.members.flatMap { metainfo.pieces(of: metainfo.files[$0]) }
        let wanted = storage.selectsAll ? Bitfield(all) : Bitfield(covering)
        self.metainfo = metainfo
        disk = DiskQueue(storage)
        needed = wanted
        claimed = Bitfield(all.filter { !wanted[$0] })
        wantedBytes = wanted.members.reduce(0) { $0 + UInt64(metainfo.length(ofPiece: $1)) }
    }

    var storage: TorrentStorage { disk.storage }

    var isComplete: Bool { needed.count == 0 }

    /// Whether a later tick has something to write.
    var hasUnsavedData: Bool { reservedBytes > 0 || disk.isBusy }

    /// The size of the blocks of unfinished pieces.
    var partialBytes: UInt64 { UInt64(partials.reduce(0) { $0 + $1.receivedCount } * BlockRange.maxLength) }

    /// The missing pieces that no peer has.
    var unavailable: [Int] { needed.members.filter { holders(of: $0) == 0 } }

    /// Resumes the partial pieces that were stored before a restart.
    mutating func resume(after check: FileCheck, now: Instant) {
        guard !isComplete else { return }
        disk.begin(check.progress, verified: verified)
        for (piece, blocks) in check.partials {
            guard needed[piece], blocks.count > 0, partials.count < Self.maxPartials else {
                disk.append(.discard(piece: piece))
                continue
            }
            let place = begin(piece, stored: blocks, now: now)
            if partials[place].isComplete { flush(place) }
        }
    }

    /// Counts pieces that a peer has gained (+1) or no longer offers (-1).
    mutating func count(_ pieces: [Int], _ change: Int32) {
        guard !isComplete, !pieces.isEmpty else { return }
        if availability.isEmpty { availability = [Int32](repeating: 0, count: metainfo.pieceCount) }
        for piece in pieces { availability[piece] += change }
    }

    /// Reserves the seeds' upload for the pieces that only they have, while the other peers will complete the download
    /// within ten seconds anyway. Call it once a second, before the peers' rates tick.
    mutating func spareOrigins(among peers: [TorrentPeer]) {
        let fromOrigins: Int = peers.reduce(0) { $0 + ($1.isOrigin ? $1.rate.recent : 0) }
        let fromOthers: Int = peers.reduce(0) { $0 + $1.rate.recent } - fromOrigins
        let isSpared: Bool = fromOthers > fromOrigins && 10 * fromOthers > wantedBytes - verifiedBytes
        maxHoldersForOrigins = isSpared ? Int32(peers.count(where: \.isOrigin)) : nil
    }

    // MARK: Receiving

    /// Stores a requested block, and returns the number of peers that were asked for it. Call `advance` afterwards.
    mutating func store(_ data: ArraySlice<UInt8>, _ range: BlockRange, from sender: PieceSource, now: Instant) -> Int {
        guard let place = place(of: range.piece) else { return 0 }
        let count = partials[place].store(data, range, from: sender, now: now)
        if partials[place].isComplete || partials[place].buffered.count >= Self.maxBufferedBlocks { flush(place) }
        return count
    }

    /// Starts the writes that are due, and updates the memory reservation.
    mutating func advance(_ resources: inout TorrentResources) {
        // Writes in progress will free memory anyway.
        let needsMemory = disk.bytes == 0 && !resources.hasMemory(BlockRange.maxLength)
        let idleSince = resources.now + (.zero - Self.bufferTime)
        var blocks = 0
        for place in partials.indices {
            if !partials[place].buffered.isEmpty, needsMemory || partials[place].lastActivity <= idleSince {
                flush(place)
            }
            blocks += partials[place].pendingCount + partials[place].buffered.count
        }
        disk.advance(isComplete: isComplete, &resources)
        let used = blocks * BlockRange.maxLength + disk.bytes
        resources.charge(used - exchange(&reservedBytes, with: used))
    }

    mutating func writeEnded(_ outcomes: [PieceOutcome], bytes: Int, _ resources: inout TorrentResources) {
        disk.jobEnded(outcomes, bytes: bytes, now: resources.now)
        for outcome in outcomes where !outcome.isValid {
            if outcome.source == .unknown { suspect[outcome.piece, default: 0] += 1 }
            claimed[outcome.piece] = false
        }
    }

    mutating func continueRecheck(at piece: Int) { disk.continueRecheck(at: piece) }

    mutating func markVerified(_ piece: Int) {
        verified[piece] = true
        needed[piece] = false
        claimed[piece] = true
        verifiedBytes += UInt64(metainfo.length(ofPiece: piece))
        suspect[piece] = nil
        if isComplete { availability = [] }
    }

    /// Lets peers share the suspect pieces again, after a ban that probably explains them.
    mutating func clearSuspicion() {
        suspect = [:]
        for place in partials.indices { partials[place].failures = 0 }
    }

    private mutating func flush(_ place: Int) {
        let piece = partials[place].index
        let blocks = exchange(&partials[place].buffered, with: [:])
        guard partials[place].isComplete else { return disk.append(.store(piece: piece, blocks: blocks)) }
        disk.append(.verify(piece: piece, blocks: blocks, partials.remove(at: place).source ?? .unknown))
    }

    // MARK: Requesting

    /// Fills a peer's pipeline.
    mutating func request(from peer: inout TorrentPeer, _ resources: inout TorrentResources) {
        var messages: [UInt8] = []
        while peer.pipeline.hasCapacity(now: resources.now), disk.bytes < Self.maxQueuedBytes,
            resources.admitsMemory(BlockRange.maxLength), let range = nextBlock(for: peer, &resources)
        {
            resources.charge(BlockRange.maxLength)
            reservedBytes += BlockRange.maxLength
            peer.pipeline.add(range, now: resources.now)
            messages += PeerWireMessage.request(range).encoded
        }
        resources.send(messages, to: peer.stream)
    }

    /// Requests up to `limit` consecutive blocks from a mirror. The run continues through the next pieces of its file.
    ///
    /// - Parameter isPending: whether this mirror was already asked for a block.
    mutating func requestRun(
        from mirror: Supplier, limit: Int, besides isPending: (BlockRange) -> Bool, _ resources: inout TorrentResources
    ) -> [BlockRange] {
        guard disk.bytes < Self.maxQueuedBytes else { return [] }
        let piecesPerRun = max(1, limit / BlockRange.count(in: metainfo.pieceLength))
        guard let place = choosePiece(for: mirror, alignment: piecesPerRun, &resources) else {
            return duplicateRun(from: mirror, limit: limit, besides: isPending, now: resources.now)
        }
        var run = partials[place].requestOpen(from: mirror.id, limit: limit)
        let fileEnd =
            metainfo.segments(ofPiece: partials[place].index).first.map { $0.file.offset + $0.file.length } ?? 0
        while let last = run.last, last.offset + last.length == metainfo.pieceLength, case let next = last.piece + 1,
            run.count < limit, metainfo.offset(ofPiece: next) < fileEnd, mirror.pieces[next], !claimed[next],
            partials.count < Self.maxPartials
        {
            let place = begin(next, now: resources.now)
            partials[place].owner = mirror.id
            run += partials[place].requestOpen(from: mirror.id, limit: limit - run.count)
        }
        return run
    }

    func awaits(_ range: BlockRange) -> Bool { place(of: range.piece).map { partials[$0].awaits(range) } ?? false }

    /// Frees the blocks that a peer was asked for, and returns them.
    @discardableResult
    mutating func abandon(_ peer: inout TorrentPeer) -> [BlockRange] {
        let ranges = peer.pipeline.remove { _ in true }
        abandon(ranges, of: .peer(peer.stream))
        return ranges
    }

    /// Frees these blocks, and all pieces that the supplier owns.
    mutating func abandon(_ ranges: [BlockRange], of supplier: Supplier.ID) {
        for range in ranges { if let place = place(of: range.piece) { partials[place].cancel(range, from: supplier) } }
        for place in partials.indices where partials[place].owner == supplier { partials[place].owner = nil }
    }

    private mutating func nextBlock(for peer: TorrentPeer, _ resources: inout TorrentResources) -> BlockRange? {
        let maxHolders = peer.isOrigin ? maxHoldersForOrigins ?? .max : .max
        if let place = choosePiece(for: Supplier(peer), maxHolders: maxHolders, &resources) {
            return partials[place].requestOpen(from: .peer(peer.stream)).first
        }
        guard maxHolders == .max, peer.pipeline.pending.count < 4 else { return nil }
        // The endgame, in which blocks are requested twice, begins when no further piece can be started, and earlier for
        // a piece that takes long.
        let isEndgame = claimed.count == metainfo.pieceCount || partials.count >= Self.maxPartials
        for place in partials.indices
        where peer.pieces[partials[place].index] && !partials[place].isExclusive(now: resources.now) {
            guard isEndgame || resources.now >= partials[place].started + .seconds(10) else { continue }
            if let range = partials[place].requestDuplicate(from: peer) { return range }
        }
        return nil
    }

    /// Requests blocks that another supplier has been slow to deliver.
    private mutating func duplicateRun(
        from mirror: Supplier, limit: Int, besides isPending: (BlockRange) -> Bool, now: Instant
    ) -> [BlockRange] {
        for place in partials.indices
        where mirror.pieces[partials[place].index] && !partials[place].isExclusive(now: now) {
            guard now >= partials[place].started + .seconds(2) else { continue }
            let blocks = partials[place].pendingBlocks.filter { !isPending($0) }
            guard let first = blocks.first else { continue }
            let run = zip(blocks, first.number..<first.number + limit).prefix { $0.number == $1 }.map(\.0)
            for block in run { partials[place].request(block, from: mirror.id) }
            return run
        }
        return []
    }

    /// Returns a partial piece with an open block: the supplier's own, an abandoned one, a new one, or another supplier's.
    ///
    /// - Parameter alignment: a new piece is preferably a multiple of it, so that runs leave no short gaps.
    private mutating func choosePiece(
        for supplier: Supplier, maxHolders: Int32 = .max, alignment: Int = 1, _ resources: inout TorrentResources
    ) -> Int? {
        if let own = partials.firstIndex(where: { $0.owner == supplier.id && $0.openCount > 0 }) { return own }
        let now = resources.now
        var chosen = partials.firstIndex {
            $0.isAvailable(to: supplier, now: now) && holders(of: $0.index) <= maxHolders
        }
        if var new = rarest(of: supplier.pieces, &resources), holders(of: new) <= maxHolders {
            while new % alignment > 0, !claimed[new - 1], supplier.pieces[new - 1] { new -= 1 }
            if chosen == nil, partials.count >= Self.maxPartials { evict() }
            // Begun pieces come first, unless that would spend the upload of a piece's only holder on a common piece.
            let prefersNew = chosen.map { holders(of: new) == 1 && holders(of: partials[$0].index) > 1 } ?? true
            if prefersNew, partials.count < Self.maxPartials { chosen = begin(new, now: now) }
        }
        guard var place = chosen else {
            guard maxHolders == .max else { return nil }
            return partials.firstIndex { supplier.pieces[$0.index] && !$0.isExclusive(now: now) && $0.openCount > 0 }
        }
        if partials[place].restarts(for: supplier) { place = begin(discard(at: place), now: now) }
        partials[place].owner = supplier.id
        return place
    }

    private func rarest(of pieces: Bitfield, _ resources: inout TorrentResources) -> Int? {
        let candidates: [Int] = pieces.subtracting(
            claimed, limit: Self.sampleSize, seed: resources.context.random.next())
        let fewest: Int32? = candidates.lazy.map(holders).min()
        return candidates.filter { holders(of: $0) == fewest }.randomElement(using: &resources.context.random)
    }

    /// Adds a partial piece, and returns its index in `partials`.
    private mutating func begin(_ piece: Int, stored: Bitfield = Bitfield(), now: Instant) -> Int {
        let length = metainfo.length(ofPiece: piece)
        partials.append(
            PartialPiece(index: piece, length: length, failures: suspect[piece] ?? 0, stored: stored, now: now))
        claimed[piece] = true
        return partials.count - 1
    }

    /// Discards the idle piece that has the fewest blocks.
    private mutating func evict() {
        let idle = partials.indices.filter { partials[$0].isIdle }
        if let place = idle.min(by: { partials[$0].receivedCount < partials[$1].receivedCount }) {
            _ = discard(at: place)
        }
    }

    /// Removes a partial piece, and returns its piece index.
    private mutating func discard(at place: Int) -> Int {
        let piece = partials.remove(at: place)
        if piece.hasFile { disk.append(.discard(piece: piece.index)) }
        claimed[piece.index] = false
        return piece.index
    }

    private func holders(of piece: Int) -> Int32 { availability.isEmpty ? 0 : availability[piece] }

    private func place(of piece: Int) -> Int? { partials.firstIndex { $0.index == piece } }
}
