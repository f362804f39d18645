import StarlingBencode
import StarlingDevP2P
import StarlingSansIO

/// One torrent of a client: it moves through the phases of `TorrentStatus`, and coordinates peers, mirrors and trackers.
///
/// It ticks once a second while anything happens. An idle seed without trackers has no timer at all.
struct Torrent: Sendable {
    private static let stallTime: Duration = .seconds(5)

    let infoHash: Hash20
    var group: PeerGroup = PeerGroup()
    var trackers: TrackerList
    /// The reason why it can't continue. The client then removes it.
    private(set) var failure: String?
    private(set) var nextTick: Instant?
    /// The request that added the torrent, without its metainfo bytes.
    private(set) var request: TorrentRequest
    private var phase: TorrentStatus.Phase = .metadata
    private var mirrors: MirrorDownload
    /// The initial check; nil while one of its jobs runs, and once it has finished.
    private var check: FileCheck?
    private var isStalled: Bool = false
    private var uploaded: TransferRate = TransferRate()
    private var reported: TorrentStatus?
    private var lastProgress: (at: Instant, bytes: UInt64)
    private var search: PeerSearch = PeerSearch()

    init(_ request: TorrentRequest, now: Instant) {
        infoHash = request.infoHash
        self.request = request
        self.request.metainfo = nil
        lastProgress = (now, 0)
        mirrors = MirrorDownload(urls: request.mirrors)
        trackers = TrackerList(urls: request.trackers)
    }

    mutating func start(_ metainfo: Metainfo, _ resources: inout TorrentResources) {
        phase = .checking
        guard request.mode != .metadataOnly else { return }
        do {
            group.start(try TorrentStorage(metainfo, request, access: resources.context.files), &resources)
            check = group.download.map { FileCheck($0.storage, wanted: $0.needed) }
        } catch {
            failure = error.description
        }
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
        mirrors.stop(&resources)
        trackers.stop(announce(resources), &resources)
        resources.charge(-resources.bufferedBytes)
    }

    /// Starts whatever is due and within the limits.
    mutating func advance(_ resources: inout TorrentResources) {
        group.removeClosed(&resources)
        guard phase != .checking || group.isChecked else {
            guard let pending = check, resources.admits(.disk(infoHash)), resources.admits(.check) else { return }
            check = nil
            return resources.runOnDisk("torrent check", within: .check) { () throws(DiskFailure) in
                var check = pending
                try check.step()
                return .checked(check)
            }
        }
        group.download?.advance(&resources)
        group.requestFromAll(&resources)
        group.removeClosed(&resources)
        if phase == .downloading, var download = group.download.take() {
            mirrors.advance(&download, &resources)
            group.download = consume download
        }
        group.addresses.dial(beside: group.peers, isStalled: isStalled, &resources)
        if maySearch, group.addresses.count == 0 { search.begin(&resources) }
        // An announce needs the port.
        if !resources.isAwaitingPort { trackers.advance(announce(resources), isStalled: isStalled, &resources) }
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
        let progress: UInt64 =
            status.verifiedBytes + status.partialBytes + group.peers.reduce(0) { $0 &+ $1.rate.total }
        if progress > lastProgress.bytes || phase == .checking { lastProgress.at = now }
        lastProgress.bytes = progress
        isStalled = isIncomplete && now >= lastProgress.at + Self.stallTime
        if isStalled { status.stallReasons = stallReasons }
        let needsPeers = maySearch && (isStalled || group.peers.count < 4)
        if needsPeers { search.advance(&resources) }
        let isActive: Bool =
            status != reported || !group.peers.isEmpty || mirrors.isBusy || group.download?.hasUnsavedData == true
            || isIncomplete && !isStalled
        if status != reported { resources.context.events.append(.status(infoHash, status)) }
        reported = status
        let timers: [Instant?] = [
            group.addresses.nextDial(isStalled: isStalled), trackers.nextAnnounce(isStalled: isStalled),
            needsPeers ? search.next : nil,
            phase == .downloading ? mirrors.nextAttempt(after: now) : nil, phase == .checking ? now : nil,
        ]
        // An overdue timer is blocked by a limit, whose waiting list normally wakes the torrent. 10 s is the fallback.
        let due: Instant? = timers.compactMap { $0.map { $0 > now ? $0 : now + .seconds(10) } }.min()
        nextTick = isActive ? now + .seconds(1) : due.map { max($0, now + .seconds(1)) }
    }

    mutating func fetched(
        _ ticket: UInt64, _ result: Result<[UInt8], FetchFailure>, _ resources: inout TorrentResources
    ) {
        guard var download = group.download.take() else { return }
        let (bytes, duplicates) = mirrors.fetched(ticket, result, &download, &resources)
        group.download = consume download
        group.cancel(duplicates, &resources)
        group.downloaded.add(bytes)
        resources.metrics.downloadedBytes += UInt64(bytes)
    }

    mutating func announced(_ ticket: UInt64, _ result: AnnounceResult, _ resources: inout TorrentResources) {
        group.addresses.add(trackers.ended(ticket, result, &resources), from: .lookup, now: resources.now)
    }

    mutating func jobEnded(_ result: TorrentJobResult, _ resources: inout TorrentResources) {
        switch result {
        case .checked(let step):
            group.markVerified(step.valid, &resources)
            if step.isFinished { checkEnded(step, &resources) } else { check = step }
        case .written(let outcomes, let bytes):
            group.download?.writeEnded(outcomes, bytes: bytes, &resources)
            for outcome in outcomes { hashEnded(outcome, &resources) }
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
        case .rechecked(let next):
            lastProgress.at = resources.now
            group.download?.continueRecheck(at: next)
        case .finished:
            phase = .seeding
            reported = status
            repeatEvents(includingMetadata: false, &resources)
        case .failed(let reason): failure = reason
        }
    }

    private mutating func checkEnded(_ check: FileCheck, _ resources: inout TorrentResources) {
        guard let storage = group.download?.storage else { return }
        let isComplete = group.download?.isComplete == true
        guard isComplete || request.mode != .readOnly else {
            let path = storage.directory.describe(storage.metainfo.name)
            failure =
                "only \(status.verifiedBytes) of \(status.totalBytes) bytes of \(path) match the torrent; "
                + "download it first, or choose the directory that has its files"
            return
        }
        group.isChecked = true
        group.download?.resume(after: check, now: resources.now)
        if !isComplete { phase = .downloading }
    }

    private mutating func hashEnded(_ outcome: PieceOutcome, _ resources: inout TorrentResources) {
        mirrors.hashEnded(outcome, &group.download, now: resources.now)
        guard outcome.isValid else {
            resources.metrics.corruptPieces += 1
            guard case .peer(let sender) = outcome.source else { return }
            let reason = "it sent all of piece \(outcome.piece), which doesn't match its hash"
            return group.ban(sender, reason: reason, &resources)
        }
        resources.metrics.verifiedPieces += 1
        group.markVerified([outcome.piece], &resources)
    }

    private var isIncomplete: Bool { phase == .metadata || phase == .downloading }

    private var maySearch: Bool { isIncomplete && group.download?.metainfo.isPrivate != true }

    private func announce(_ resources: TorrentResources) -> Announce {
        // Without the metadata the size is unknown, and 0 would mean a seed.
        let left = group.download.map { $0.metainfo.totalLength - $0.verifiedBytes } ?? 16_384
        return Announce(
            infoHash: infoHash, peerID: resources.peerID, port: resources.port ?? 0, uploaded: uploaded.total,
            downloaded: group.downloaded.total, left: left)
    }

    private var status: TorrentStatus {
        TorrentStatus(
            phase: phase, verifiedBytes: group.download?.verifiedBytes ?? 0,
            partialBytes: group.download?.partialBytes ?? 0, totalBytes: group.download?.wantedBytes ?? 0,
            downloadedBytes: group.downloaded.total,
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
                "waiting for requested blocks, for the disk, or for buffer memory"
            }
        return [reason] + (mirrors.isBusy ? ["waiting for a mirror's response"] : [])
            + Self.summary(mirrors.problems, of: "mirrors")
            + Self.summary(trackers.problems, of: "trackers")
    }

    private static func summary(_ problems: [String], of sources: String) -> [String] {
        problems.count <= 4
            ? problems : Array(problems.prefix(3)) + ["\(problems.count - 3) more \(sources) have problems"]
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
    private var hasBegun: Bool = false

    /// Searches once before the first tick.
    mutating func begin(_ resources: inout TorrentResources) {
        guard !exchange(&hasBegun, with: true), resources.immediateSearches.take(now: resources.now) else { return }
        resources.context.events.append(.needsPeers(resources.current.infoHash))
    }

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
