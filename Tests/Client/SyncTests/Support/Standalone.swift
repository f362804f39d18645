import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

@testable import StarlingSync

/// One downloader with a scheduler, which gets the inputs that `Downloads` would give it.
@dynamicMemberLookup struct Standalone<Base: Sendable> {
    var downloader: Base
    var scheduler: DownloadScheduler

    init(_ downloader: Base, limits: DownloadLimits = .standard) {
        self.downloader = downloader
        scheduler = DownloadScheduler(limits)
    }

    subscript<Value>(dynamicMember path: KeyPath<Base, Value>) -> Value { downloader[keyPath: path] }
}

extension Standalone<BlockDownloader> {
    var deadline: Instant? { .earliest(scheduler.deadline, downloader.deadline) }

    mutating func takeActions() -> [DownloadAction] { downloader.takeActions() }

    /// Records that these bytes of a large message have arrived in the last second.
    mutating func arriving(_ bytes: Int, from peer: Peer, now: Instant) {
        scheduler.link.record(
            Arrival(bytes: bytes, duration: .seconds(1), isPartial: true), from: peer.connection, now: now)
    }

    mutating func poll(_ peer: Peer) { downloader.poll(peer) }

    mutating func earliestChanged(of peer: Peer, to number: UInt64) { downloader.earliestChanged(of: peer, to: number) }

    /// Lends the downloader and its scheduler to a `Downloads`.
    mutating func withDownloads(_ body: (inout Downloads) -> Void) {
        var downloads = Downloads.idle
        downloads.blocks = downloader
        downloads.scheduler = scheduler
        body(&downloads)
        downloader = downloads.blocks
        scheduler = downloads.scheduler
    }

    mutating func peerJoined(_ peer: Peer, head: PeerHead, now: Instant) {
        downloader.peerJoined(peer, head: head, now: now, &scheduler)
    }

    mutating func peerLeft(_ peer: Peer, now: Instant) { downloader.peerLeft(peer, now: now, &scheduler) }

    mutating func headChanged(
        of peer: Peer, to head: PeerHead, isWanted: Bool = false, isOnlyHash: Bool = false, now: Instant
    ) { downloader.headChanged(of: peer, to: head, isWanted: isWanted, isOnlyHash: isOnlyHash, now: now, &scheduler) }

    mutating func localHeadChanged(_ head: ChainHead, now: Instant) {
        downloader.localHeadChanged(head, now: now, &scheduler)
    }

    mutating func headersReceived(_ headers: EncodedList<Header>, requestID: UInt64, from peer: Peer, now: Instant) {
        downloader.headersReceived(headers, requestID: requestID, from: peer, now: now, &scheduler)
    }

    mutating func bodiesReceived(_ bodies: EncodedList<BlockBody>, requestID: UInt64, from peer: Peer, now: Instant) {
        downloader.bodiesReceived(bodies, requestID: requestID, from: peer, now: now, &scheduler)
    }

    mutating func taskCompleted(_ result: DownloadTaskResult, now: Instant) {
        downloader.taskCompleted(result, now: now, &scheduler)
    }

    mutating func importCompleted(_ id: UInt64, _ outcome: ImportOutcome, now: Instant) {
        downloader.importCompleted(id, outcome, now: now, &scheduler)
    }

    mutating func deadlineReached(now: Instant) { downloader.deadlineReached(now: now, &scheduler) }
}

extension Standalone<TrustedHeaders> {
    var deadline: Instant? { .earliest(scheduler.deadline, downloader.deadline) }

    mutating func takeActions() -> [TrustedHeaders.Action] { downloader.takeActions() }

    mutating func peerJoined(_ peer: Peer, latest: UInt64?, now: Instant) {
        scheduler.add(eth: peer)
        scheduler.peers[peer.connection]?.latest = latest
        downloader.proceed(now, &scheduler)
    }

    mutating func trust(_ hash: Hash32, headers: [Header] = [], now: Instant) {
        downloader.trust(hash, headers: headers, now: now, &scheduler)
    }

    mutating func peerLeft(_ peer: Peer, now: Instant) { downloader.peerLeft(peer, now: now, &scheduler) }

    mutating func headersReceived(_ headers: EncodedList<Header>, requestID: UInt64, from peer: Peer, now: Instant) {
        downloader.headersReceived(headers, requestID: requestID, from: peer, now: now, &scheduler)
    }

    mutating func taskCompleted(_ result: TrustedHeadersTask.Result, now: Instant) {
        downloader.taskCompleted(result, now: now, &scheduler)
    }

    mutating func deadlineReached(now: Instant) { downloader.deadlineReached(now: now, &scheduler) }
}

extension Standalone<RecordDownloader> {
    init(records kind: RecordKind, order: RecordOrder = .oldestFirst) {
        self.init(RecordDownloader(kind, order: order))
    }

    var deadline: Instant? { .earliest(scheduler.deadline, downloader.resumesAt) }

    mutating func takeActions() -> [RecordDownloader.Action] { downloader.takeActions() }

    mutating func peerJoined(_ peer: Peer, snap: Peer? = nil, now: Instant) {
        scheduler.add(eth: peer, snap: snap)
        downloader.proceed(now, &scheduler)
    }

    mutating func peerLeft(_ peer: Peer, now: Instant) {
        scheduler.remove(peer)
        downloader.proceed(now, &scheduler)
    }

    mutating func deadlineReached(now: Instant) {
        scheduler.expire(now: now)
        downloader.proceed(now, &scheduler)
    }

    mutating func wantedChanged(to wanted: WantedBlocks, changed: UInt64? = nil, now: Instant) {
        downloader.wantedChanged(to: wanted, changed: changed, now: now, &scheduler)
    }

    mutating func fetch(_ blocks: [BlockID], now: Instant) { downloader.fetch(blocks, now: now, &scheduler) }

    mutating func received(_ records: EncodedRecords, requestID: UInt64, from peer: Peer, now: Instant) {
        downloader.received(records, requestID: requestID, from: peer, now: now, &scheduler)
    }

    mutating func taskCompleted(_ result: RecordTask.Result, now: Instant) {
        downloader.taskCompleted(result, now: now, &scheduler)
    }
}

extension Standalone<StateDownloader> {
    var deadline: Instant? { .earliest(scheduler.deadline, downloader.deadline) }

    mutating func takeActions() -> [StateDownloader.Action] { downloader.takeActions() }

    mutating func peerJoined(_ peer: Peer, now: Instant) {
        scheduler.add(snap: peer)
        downloader.proceed(now, &scheduler)
    }

    mutating func peerLeft(_ peer: Peer, now: Instant) {
        scheduler.remove(peer)
        downloader.proceed(now, &scheduler)
    }

    mutating func deadlineReached(now: Instant) {
        scheduler.expire(now: now)
        downloader.proceed(now, &scheduler)
    }

    mutating func begin(keepsState: Bool = false, now: Instant) {
        downloader.begin(keepsState: keepsState, now: now, &scheduler)
    }

    mutating func follow(_ pivot: StatePivot, now: Instant) { downloader.follow(pivot, now: now, &scheduler) }

    mutating func received(_ id: SnapMessageID, requestID: UInt64, _ items: [UInt8], from peer: Peer, now: Instant) {
        downloader.received(id, requestID: requestID, items, from: peer, now: now, &scheduler)
    }

    mutating func taskCompleted(_ result: StateTask.Result, now: Instant) {
        downloader.taskCompleted(result, now: now, &scheduler)
    }
}

extension Downloads {
    /// One of the `records`, with the shared scheduler.
    subscript(kind: DownloadKind) -> Standalone<RecordDownloader> {
        get {
            var standalone = Standalone(records[kind])
            standalone.scheduler = scheduler
            return standalone
        }
        set {
            records[kind] = newValue.downloader
            scheduler = newValue.scheduler
        }
    }
}
