import Primitives
import SansIO
import StarlingSockets

/// The pieces of one torrent: which are verified, which are being downloaded, and which to request next.
struct PieceDownload: Sendable {
    /// Rarest first compares this many candidates, so that a choice takes constant time in a large torrent.
    private static let sampleSize: Int = 1024
    private static let maxPartials: Int = 512
    /// One job of the initial check hashes about this much, so that it shares the workers and reports progress.
    private static let checkBytes: Int = 8 << 20
    /// No further piece starts while this much waits to be hashed and written, so a fast link can't outrun the disk.
    private static let maxHashingBytes: Int = 4 << 20

    let metainfo: Metainfo
    let storage: TorrentStorage
    private(set) var verified: Bitfield = Bitfield()
    private(set) var verifiedBytes: UInt64 = 0
    /// The pieces that are verified, being hashed, or being downloaded.
    private var claimed: Bitfield = Bitfield()
    private var hashing: Set<Int> = []
    private var mirrored: Set<Int> = []
    /// For each piece, the number of copies from several peers that were corrupt.
    private var suspect: [Int: Int] = [:]
    private var partials: [PartialPiece] = []
    /// The number of peers that have each piece. It is empty while none has any, and when all pieces are verified.
    private var availability: [Int32] = []
    /// Seeds aren't asked for pieces with more holders than this; nil for no limit.
    private var maxHoldersForOrigins: Int32?

    init(_ metainfo: Metainfo, directory: String, files: any FileAccess) {
        self.metainfo = metainfo
        storage = TorrentStorage(files: metainfo.files, directory: directory, access: files)
    }

    var isComplete: Bool { verified.count == metainfo.pieceCount }

    /// Starts a job that hashes the existing pieces from `start` on.
    func check(from start: Int, _ resources: inout TorrentResources) {
        resources.run("torrent check", within: .check) { [metainfo, storage] in
            var (valid, piece, hashed): ([Int], Int, Int) = ([], start, 0)
            while piece < min(metainfo.pieceCount, start + 1024), hashed < Self.checkBytes {
                let (offset, length): (UInt64, Int) = (metainfo.offset(ofPiece: piece), metainfo.length(ofPiece: piece))
                do throws(TorrentStorage.Failure) {
                    if metainfo.matches(try storage.read(offset..<offset + UInt64(length)), piece: piece) {
                        valid.append(piece)
                    }
                    hashed += length
                } catch {
                    guard error.isMissing else { return .failed(error.description) }
                }
                piece += 1
            }
            return .checked(valid: valid, end: piece)
        }
    }

    /// Counts pieces that a peer has gained (+1) or no longer offers (-1).
    mutating func count(_ pieces: [Int], _ change: Int32) {
        guard !isComplete, !pieces.isEmpty else { return }
        if availability.isEmpty { availability = [Int32](repeating: 0, count: metainfo.pieceCount) }
        for piece in pieces { availability[piece] += change }
    }

    /// The missing pieces that no peer has.
    var unavailable: [Int] { (0..<metainfo.pieceCount).filter { !verified[$0] && holders(of: $0) == 0 } }

    /// Leaves the seeds' upload to the rarest pieces while the other peers will complete the download within ten seconds
    /// anyway. Call it once a second, before the peers' rates tick.
    mutating func spareOrigins(among peers: [TorrentPeer]) {
        let fromOrigins: Int = peers.reduce(0) { $0 + ($1.isOrigin ? $1.rate.recent : 0) }
        let fromOthers: Int = peers.reduce(0) { $0 + $1.rate.recent } - fromOrigins
        let isSpared: Bool = fromOthers > fromOrigins && 10 * fromOthers > metainfo.totalLength - verifiedBytes
        maxHoldersForOrigins = isSpared ? Int32(peers.count(where: \.isOrigin)) : nil
    }

    /// Fills a peer's pipeline.
    mutating func request(from peer: inout TorrentPeer, _ resources: inout TorrentResources) {
        var messages: [UInt8] = []
        while peer.pipeline.hasCapacity(now: resources.now), let range = nextBlock(for: peer, &resources) {
            peer.pipeline.add(range, now: resources.now)
            messages += PeerWireMessage.request(range).encoded
        }
        resources.send(messages, to: peer.stream)
    }

    /// Frees the blocks that a peer was asked for, and returns them.
    @discardableResult
    mutating func abandon(_ peer: inout TorrentPeer) -> [BlockRange] {
        let ranges: [BlockRange] = peer.pipeline.remove { _ in true }
        for range in ranges { if let place = place(of: range.piece) { partials[place].cancel(range) } }
        for place in partials.indices { partials[place].abandon(by: peer.stream) }
        return ranges
    }

    /// Stores a requested block, and returns whether another peer has a request for it too.
    mutating func store(
        _ data: ArraySlice<UInt8>, _ range: BlockRange, from sender: Endpoint, _ resources: inout TorrentResources
    ) -> Bool {
        guard let place = place(of: range.piece) else { return false }
        let isDuplicated: Bool = partials[place].store(data, at: range.offset, from: sender, now: resources.now)
        if partials[place].isComplete {
            let piece: PartialPiece = partials.remove(at: place)
            hash(piece.bytes, piece: piece.index, from: piece.source ?? .severalPeers, &resources)
        }
        return isDuplicated
    }

    /// Starts a job that verifies and writes a piece. It takes over the piece's memory reservation.
    mutating func hash(_ bytes: [UInt8], piece: Int, from source: PieceSource, _ resources: inout TorrentResources) {
        guard !verified[piece], hashing.insert(piece).inserted else { return resources.release(bytes.count) }
        updateClaim(piece)
        resources.run("torrent piece") { [metainfo, storage] in
            guard metainfo.matches(bytes, piece: piece) else { return .hashed(piece: piece, isValid: false, source) }
            do throws(TorrentStorage.Failure) {
                try storage.write(bytes, at: metainfo.offset(ofPiece: piece))
                return .hashed(piece: piece, isValid: true, source)
            } catch {
                return .failed(error.description)
            }
        }
    }

    mutating func hashEnded(_ piece: Int, isSuspect: Bool, _ resources: inout TorrentResources) {
        resources.release(metainfo.length(ofPiece: piece))
        hashing.remove(piece)
        if isSuspect { suspect[piece, default: 0] += 1 }
        updateClaim(piece)
    }

    mutating func markVerified(_ piece: Int, _ resources: inout TorrentResources) {
        verified[piece] = true
        verifiedBytes += UInt64(metainfo.length(ofPiece: piece))
        suspect[piece] = nil
        if let place = place(of: piece) { discard(at: place, &resources) }
        updateClaim(piece)
        if isComplete { availability = [] }
    }

    /// Lets peers share the suspect pieces again, after a ban that probably explains them.
    mutating func clearSuspicion() {
        suspect = [:]
        for place in partials.indices { partials[place].failures = 0 }
    }

    /// Frees the memory of pieces that no peer has continued for a minute.
    mutating func discardIdle(_ resources: inout TorrentResources) {
        for place in partials.indices.reversed()
        where partials[place].pendingCount == 0 && resources.now >= partials[place].lastActivity + .seconds(60) {
            discard(at: place, &resources)
        }
    }

    var hasPartials: Bool { !partials.isEmpty }

    /// Returns the rarest open piece that a mirror offers, or else one that peers have been slow to deliver.
    mutating func pieceForMirror(offering pieces: Bitfield, _ resources: inout TorrentResources) -> Int? {
        let slow: Int? = partials.first {
            pieces[$0.index] && !hashing.contains($0.index) && resources.now >= $0.started + .seconds(10)
        }?.index
        guard let piece = rarest(of: pieces, &resources) ?? slow, reserve(piece, &resources) else { return nil }
        setMirrored(piece, true)
        return piece
    }

    /// Peers aren't asked for a piece while it is marked.
    mutating func setMirrored(_ piece: Int, _ isMirrored: Bool) {
        if isMirrored { mirrored.insert(piece) } else { mirrored.remove(piece) }
        updateClaim(piece)
    }

    private mutating func nextBlock(for peer: TorrentPeer, _ resources: inout TorrentResources) -> BlockRange? {
        if let own = partials.firstIndex(where: { $0.owner == peer.stream && $0.openCount > 0 }) {
            return partials[own].requestOpen()
        }
        let maxHolders: Int32 = peer.isOrigin ? maxHoldersForOrigins ?? .max : .max
        let begun: Int? = partials.firstIndex {
            $0.isAvailable(to: peer, now: resources.now) && holders(of: $0.index) <= maxHolders
        }
        let new: Int? = rarest(of: peer.pieces, &resources).flatMap { holders(of: $0) <= maxHolders ? $0 : nil }
        // Begun pieces come first, unless that would spend the upload of a piece's only holder on a common piece.
        let prefersNew: Bool = begun.map { new.map(holders) == 1 && holders(of: partials[$0].index) > 1 } ?? true
        var chosen: Int? = begun
        if prefersNew, let new, partials.count < Self.maxPartials, reserve(new, evicting: begun == nil, &resources) {
            let length: Int = metainfo.length(ofPiece: new)
            partials.append(
                PartialPiece(index: new, length: length, failures: suspect[new] ?? 0, now: resources.now))
            updateClaim(new)
            chosen = partials.count - 1
        }
        if let chosen {
            partials[chosen].assign(to: peer, now: resources.now)
            return partials[chosen].requestOpen()
        }
        guard maxHolders == .max else { return nil }
        return sharedBlock(for: peer, isEndgame: claimed.count == metainfo.pieceCount || new != nil, now: resources.now)
    }

    /// Returns a block of another peer's piece. The endgame, in which blocks are requested twice, begins when no further
    /// piece can be started, and earlier for a piece that takes long.
    private mutating func sharedBlock(for peer: TorrentPeer, isEndgame: Bool, now: Instant) -> BlockRange? {
        let offered: [Int] = partials.indices.filter { peer.pieces[partials[$0].index] && !partials[$0].isExclusive }
        if let place = offered.first(where: { partials[$0].openCount > 0 }) { return partials[place].requestOpen() }
        guard peer.pipeline.pending.count < 4 else { return nil }
        for place in offered where isEndgame || now >= partials[place].started + .seconds(10) {
            if let range = partials[place].requestDuplicate(besides: peer.pipeline) { return range }
        }
        return nil
    }

    private func rarest(of pieces: Bitfield, _ resources: inout TorrentResources) -> Int? {
        let candidates: [Int] = pieces.subtracting(
            claimed, limit: Self.sampleSize, seed: resources.context.random.next())
        let fewest: Int32? = candidates.lazy.map(holders).min()
        return candidates.filter { holders(of: $0) == fewest }.randomElement(using: &resources.context.random)
    }

    /// Reserves memory for a piece, if necessary at the cost of one that no peer is asked for.
    private mutating func reserve(_ piece: Int, evicting: Bool = true, _ resources: inout TorrentResources) -> Bool {
        guard hashing.count < max(2, Self.maxHashingBytes / metainfo.pieceLength) else { return false }
        let length: Int = metainfo.length(ofPiece: piece)
        if resources.reserve(length) { return true }
        let idleSince: Instant = resources.now + .seconds(-5)
        guard evicting, let place = partials.firstIndex(where: { $0.pendingCount == 0 && $0.lastActivity <= idleSince })
        else { return false }
        discard(at: place, &resources)
        return resources.reserve(length)
    }

    private mutating func discard(at place: Int, _ resources: inout TorrentResources) {
        let piece: PartialPiece = partials.remove(at: place)
        resources.release(piece.bytes.count)
        updateClaim(piece.index)
    }

    private mutating func updateClaim(_ piece: Int) {
        claimed[piece] =
            verified[piece] || hashing.contains(piece) || mirrored.contains(piece) || place(of: piece) != nil
    }

    private func holders(of piece: Int) -> Int32 { availability.isEmpty ? 0 : availability[piece] }

    private func place(of piece: Int) -> Int? { partials.firstIndex { $0.index == piece } }
}
