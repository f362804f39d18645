import Primitives
import SansIO
import StarlingBencode
import StarlingSockets

/// One torrent of a client: it moves through the phases of `TorrentStatus`, and coordinates peers, mirrors and trackers.
///
/// It ticks once a second while anything happens. An idle seed without trackers has no timer at all.
struct Torrent: Sendable {
    private static let stallTime: Duration = .seconds(5)

    let infoHash: Hash20
    var group: PeerGroup = PeerGroup()
    /// The reason why it can't continue. The client then removes it.
    private(set) var failure: String?
    private(set) var nextTick: Instant?
    private let directory: String
    private var phase: TorrentStatus.Phase = .metadata
    private var mirrors: MirrorDownload
    private var trackers: TrackerList
    /// The next piece of the initial check; nil while a job of it runs, and after it.
    private var nextCheck: Int? = 0
    private var uploaded: TransferRate = TransferRate()
    private var reported: TorrentStatus?
    private var lastProgress: (at: Instant, bytes: UInt64)
    private var search: PeerSearch = PeerSearch()

    init(_ request: TorrentRequest, now: Instant) {
        (infoHash, directory, lastProgress) = (request.infoHash, request.directory, (now, 0))
        (mirrors, trackers) = (MirrorDownload(urls: request.mirrors), TrackerList(urls: request.trackers))
    }

    mutating func start(_ metainfo: Metainfo, _ resources: inout TorrentResources) {
        phase = .checking
        group.start(metainfo, directory: directory, &resources)
    }

    /// Repeats the events that a second `add` would otherwise wait for.
    func repeatEvents(includingMetadata: Bool, _ resources: inout TorrentResources) {
        if includingMetadata, let download = group.download {
            resources.context.events.append(.metadataReceived(download.metainfo))
        }
        if phase == .seeding { resources.context.events += [.status(infoHash, status), .completed(infoHash)] }
    }

    func stop(_ resources: inout TorrentResources) {
        for stream in resources.connections.streams(of: resources.current.key) { resources.close(stream) }
        trackers.stop(status, &resources)
        resources.release(.max)
    }

    /// Starts whatever is due and within the limits.
    mutating func advance(_ resources: inout TorrentResources) {
        group.removeClosed(&resources)
        guard phase != .checking else {
            guard let start = nextCheck, resources.admits(.check) else { return }
            group.download?.check(from: start, &resources)
            return nextCheck = nil
        }
        group.requestFromAll(&resources)
        group.removeClosed(&resources)
        if phase == .downloading, var download = group.download.take() {
            mirrors.advance(&download, &resources)
            group.download = consume download
        }
        group.addresses.dial(beside: group.peers, &resources)
        // An announce needs the port.
        if !resources.isAwaitingPort { trackers.advance(status, &resources) }
    }

    /// Makes sure that a tick follows within a second, after an input.
    mutating func wake(now: Instant) { nextTick = min(nextTick ?? .distantFuture, now + .seconds(1)) }

    mutating func tick(_ resources: inout TorrentResources) {
        let now: Instant = resources.now
        group.tick(&resources)
        advance(&resources)
        group.downloaded.tick(seconds: 2)
        uploaded.tick(seconds: 2)
        var status: TorrentStatus = status
        let progress: UInt64 = status.verifiedBytes + group.peers.reduce(0) { $0 &+ $1.rate.total }
        if progress > lastProgress.bytes || phase == .checking { lastProgress.at = now }
        lastProgress.bytes = progress
        let isIncomplete: Bool = phase == .metadata || phase == .downloading
        let isStalled: Bool = isIncomplete && now >= lastProgress.at + Self.stallTime
        if isStalled { status.stallReasons = stallReasons }
        let needsPeers: Bool =
            isIncomplete && group.download?.metainfo.isPrivate != true && (isStalled || group.peers.count < 4)
        if needsPeers { search.advance(&resources) }
        let isActive: Bool =
            status != reported || !group.peers.isEmpty || mirrors.isBusy || group.download?.hasPartials == true
            || isIncomplete && !isStalled
        if status != reported { resources.context.events.append(.status(infoHash, status)) }
        reported = status
        let timers: [Instant?] = [
            group.addresses.nextDial, trackers.nextAnnounce, needsPeers ? search.next : nil,
            phase == .downloading ? mirrors.nextAttempt(after: now) : nil, phase == .checking ? now : nil,
        ]
        // What is overdue waits for a limit, and is normally called earlier from that limit's waiting list.
        let due: Instant? = timers.compactMap { $0.map { $0 > now ? $0 : now + .seconds(10) } }.min()
        nextTick = isActive ? now + .seconds(1) : due.map { max($0, now + .seconds(1)) }
    }

    mutating func fetched(
        _ ticket: UInt64, _ result: Result<[UInt8], FetchFailure>, _ resources: inout TorrentResources
    ) {
        if let peers = trackers.fetched(ticket, result, &resources) {
            group.addresses.add(peers, from: .lookup, now: resources.now)
        } else if var download = group.download.take() {
            let bytes: Int = mirrors.fetched(ticket, result, &download, &resources)
            group.download = consume download
            group.downloaded.add(bytes)
            resources.metrics.downloadedBytes += UInt64(bytes)
        }
    }

    mutating func jobEnded(_ result: TorrentJobResult, _ resources: inout TorrentResources) {
        switch result {
        case .checked(let valid, let end):
            group.markVerified(valid, &resources)
            guard end == group.download?.metainfo.pieceCount else { return nextCheck = end }
            group.isChecked = true
            if group.download?.isComplete == true { finish(&resources) } else { phase = .downloading }
        case .hashed(let piece, let isValid, let source): hashEnded(piece, isValid: isValid, from: source, &resources)
        case .metadata(let metainfo, let bytes, let sender):
            group.metadata.hashEnded(bytes: bytes, &resources)
            guard let metainfo else {
                return group.ban(sender, reason: "its metadata doesn't match the info hash", &resources)
            }
            guard phase == .metadata else { return }
            resources.context.events.append(.metadataReceived(metainfo))
            start(metainfo, &resources)
        case .read(let stream, let messages, let bytes):
            guard group.index(of: stream) != nil else { return }
            resources.send(messages, to: stream)
            uploaded.add(bytes)
            resources.metrics.uploadedBytes += UInt64(bytes)
        case .finished:
            phase = .seeding
            reported = status
            repeatEvents(includingMetadata: false, &resources)
        case .failed(let reason): failure = reason
        }
    }

    private mutating func hashEnded(
        _ piece: Int, isValid: Bool, from source: PieceSource, _ resources: inout TorrentResources
    ) {
        group.download?.hashEnded(piece, isSuspect: !isValid && source == .severalPeers, &resources)
        if case .mirror(let mirror) = source {
            mirrors.hashEnded(piece: piece, from: mirror, isValid: isValid, now: resources.now)
        }
        guard isValid else {
            resources.metrics.corruptPieces += 1
            guard case .peer(let sender) = source else { return }
            return group.ban(sender, reason: "it sent all of piece \(piece), which doesn't match its hash", &resources)
        }
        resources.metrics.verifiedPieces += 1
        group.markVerified([piece], &resources)
        if group.download?.isComplete == true { finish(&resources) }
    }

    private func finish(_ resources: inout TorrentResources) {
        guard let storage = group.download?.storage else { return }
        resources.run("torrent finish") { [isDownload = phase == .downloading] in
            do throws(TorrentStorage.Failure) {
                try storage.createEmptyFiles()
            } catch {
                // A seed may serve from a read-only directory.
                if isDownload { return .failed(error.description) }
            }
            return .finished
        }
    }

    private var status: TorrentStatus {
        TorrentStatus(
            phase: phase, verifiedBytes: group.download?.verifiedBytes ?? 0,
            totalBytes: group.download?.metainfo.totalLength ?? 0, downloadedBytes: group.downloaded.total,
            uploadedBytes: uploaded.total, downloadRate: group.downloaded.bytesPerSecond,
            uploadRate: uploaded.bytesPerSecond, peerCount: group.peers.count)
    }

    private var stallReasons: [String] {
        let missing: [Int] = group.peers.isEmpty ? [] : group.download?.unavailable ?? []
        let reason: String =
            if group.peers.isEmpty {
                "no peers are connected (known addresses: \(group.addresses.count))"
            } else if phase == .metadata {
                "no peer has sent the metadata"
            } else if !missing.isEmpty {
                "no peer has pieces \(Self.ranges(missing))"
            } else if group.peers.allSatisfy({ $0.isChoking || !$0.isInteresting }) {
                "all peers that have missing pieces are choking this client"
            } else {
                "waiting for requested blocks, or for buffer memory"
            }
        return [reason] + (mirrors.isBusy ? ["waiting for a mirror's response"] : []) + mirrors.problems
            + trackers.problems
    }

    /// Formats the first runs of ascending numbers: "3-5, 9 and 12 more".
    private static func ranges(_ pieces: [Int]) -> String {
        var (rest, runs): (ArraySlice<Int>, [String]) = (pieces[...], [])
        while runs.count < 8, let first = rest.popFirst() {
            var last: Int = first
            while rest.first == last + 1 { last = rest.removeFirst() }
            runs.append(first == last ? "\(first)" : "\(first)-\(last)")
        }
        return runs.joined(separator: ", ") + (rest.isEmpty ? "" : " and \(rest.count) more")
    }
}

/// Paces the `needsPeers` events of one torrent.
private struct PeerSearch: Sendable {
    private(set) var next: Instant = Instant(nanoseconds: 0)
    private var interval: Duration = .seconds(5)
    /// Whether `next` is a slot in the schedule that all torrents share.
    private var hasSlot: Bool = false

    mutating func advance(_ resources: inout TorrentResources) {
        guard resources.now >= next else { return }
        if !hasSlot {
            (next, hasSlot) = (max(resources.now, resources.nextPeerSearch), true)
            resources.nextPeerSearch = next + .milliseconds(100)
            guard resources.now >= next else { return }
        }
        resources.context.events.append(.needsPeers(resources.current.infoHash))
        (next, interval, hasSlot) = (resources.now + interval, min(interval * 2, .seconds(300)), false)
    }
}
