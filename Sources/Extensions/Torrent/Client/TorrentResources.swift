import DequeModule
import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Identifies a torrent from `add` to `remove`, so that late results never reach one that was added again.
typealias TorrentKey = Int

/// The result of a torrent's job.
enum TorrentJobResult: Sendable {
    /// The initial check after one more step.
    case checked(FileCheck)
    /// A job of the `DiskQueue` has verified these pieces, and freed this much memory.
    case written([PieceOutcome], bytes: Int)
    /// Nil if the metadata doesn't match the info hash.
    case metadata(Metainfo?, bytes: Int, from: Endpoint)
    case read(StreamID, messages: [UInt8], contentBytes: Int)
    /// The final check of changed files continues at this piece.
    case rechecked(next: Int)
    case finished
    case failed(String)
}

/// What all torrents of a client share: the connections, the limits with their waiting lists, and the current output.
struct TorrentResources: Sendable {
    enum Limit: Hashable, Sendable {
        case dial
        case address(IPAddress)
        case memory
        case fetch
        case mirror(String)
        case check
        /// The writes of a torrent, including those from before it was removed and added again.
        case disk(Hash20)
        case read
    }

    /// The torrents that wait for one limit, in order.
    private struct Waiters: Sendable {
        var order: Deque<TorrentKey> = []
        var members: Set<TorrentKey> = []
    }

    private static let maxReads: Int = 8
    private static let maxFetchesPerMirror: Int = 8
    /// A stream is clogged above this many unsent bytes. Uploads pause far below it, so such a peer isn't reading.
    private static let maxUnsentBytes: Int = SocketEffect.maxUnsentBytes / 2

    let options: TorrentOptions
    /// The context of the current input. The client swaps it in and out.
    var context: SocketContext<TorrentEvent> = SocketContext(
        now: Instant(nanoseconds: 0), random: NodeRandom(seed: 0), files: MemoryFiles())
    /// The torrent that is being called. Reservations, jobs and dials belong to it.
    var current: (key: TorrentKey, infoHash: Hash20) = (0, Hash20())
    var peerID: Hash20 = Hash20()
    var port: UInt16?
    var isAwaitingPort: Bool = false
    var connections: ConnectionTable = ConnectionTable()
    var uploads: UploadQueue = UploadQueue()
    var announcer: Announcer
    var metrics: TorrentMetrics = TorrentMetrics()
    /// The earliest time at which another torrent may emit `needsPeers`.
    var nextPeerSearch: Instant = Instant(nanoseconds: 0)
    /// Limits the downloads that emit `needsPeers` as soon as they start.
    var immediateSearches: TokenBucket = TokenBucket(burst: 64, perSecond: 20, now: Instant(nanoseconds: 0))
    private(set) var bufferedBytes: Int = 0
    private var buffered: [TorrentKey: Int] = [:]
    private var jobs: JobTable<(TorrentKey, Limit?, TorrentJobResult)> = JobTable()
    /// The running jobs and HTTP requests.
    private var running: [Limit: Int] = [:]
    private var fetches: [UInt64: (torrent: TorrentKey, mirror: String)] = [:]
    private var lastNumber: UInt64 = 0
    private var waiters: [Limit: Waiters] = [:]
    /// The limits that have gained capacity during this input, once for each waiting torrent that may try again.
    private var relieved: [Limit] = []

    init(options: TorrentOptions, sharesUDPSocket: Bool) {
        self.options = options
        announcer = Announcer(sharesSocket: sharesUDPSocket)
    }

    var now: Instant { context.now }

    /// Whether idle connections should make room for others.
    func isCrowded(at ip: IPAddress) -> Bool {
        connections.count >= options.maxConnections * 3 / 4 || waiters[.address(ConnectionTable.owner(of: ip))] != nil
    }

    func hasCapacity(_ limit: Limit) -> Bool {
        switch limit {
        case .dial:
            connections.pendingDials < options.maxPendingDials
                && connections.count < max(1, options.maxConnections * 3 / 4)
        case .address(let ip): connections.count(at: ip) < max(1, options.maxConnectionsPerAddress / 2)
        case .memory: bufferedBytes < options.maxBufferedBytes
        case .fetch: fetches.count < options.maxFetches
        case .mirror: running[limit, default: 0] < Self.maxFetchesPerMirror
        case .disk: running[limit] == nil
        case .check: running[.check, default: 0] < options.maxChecks
        case .read: running[.read, default: 0] < Self.maxReads
        }
    }

    /// Returns whether the limit has capacity. If not, the current torrent is called again when it has.
    mutating func admits(_ limit: Limit) -> Bool {
        if hasCapacity(limit) { return true }
        if case .address(let ip) = limit {
            wait(for: .address(ConnectionTable.owner(of: ip)))
        } else {
            wait(for: limit)
        }
        return false
    }

    /// Returns the next waiting torrent whose limit has gained capacity.
    mutating func nextWaiter() -> TorrentKey? {
        while let limit = relieved.popLast() {
            guard hasCapacity(limit), let key = waiters[limit]?.order.popFirst() else { continue }
            waiters[limit]?.members.remove(key)
            if waiters[limit]?.order.isEmpty == true { waiters[limit] = nil }
            return key
        }
        return nil
    }

    private mutating func wait(for limit: Limit) {
        guard waiters[limit, default: Waiters()].members.insert(current.key).inserted else { return }
        waiters[limit]?.order.append(current.key)
    }

    /// Lets up to eight waiting torrents try again, because the first may no longer need the freed capacity. The other
    /// torrents retry on their timers.
    mutating func relieve(_ limit: Limit) {
        if waiters[limit] != nil { relieved += repeatElement(limit, count: 8) }
    }

    /// One torrent gets at most half of the memory, so that its peers can't block the others.
    func hasMemory(_ bytes: Int) -> Bool {
        buffered[current.key, default: 0] + bytes <= options.maxBufferedBytes / 2
            && bufferedBytes + bytes <= options.maxBufferedBytes
    }

    /// Like `hasMemory`. If other torrents occupy the memory, the current one is called again when they free some.
    mutating func admitsMemory(_ bytes: Int) -> Bool {
        if bufferedBytes + bytes > options.maxBufferedBytes { wait(for: .memory) }
        return hasMemory(bytes)
    }

    /// Accounts for memory that the current torrent takes, or frees if `bytes` is negative.
    mutating func charge(_ bytes: Int) {
        let old = buffered[current.key] ?? 0
        let new = max(0, old + bytes)
        bufferedBytes += new - old
        buffered[current.key] = new > 0 ? new : nil
        if new < old { relieve(.memory) }
    }

    /// Runs a job whose error fails the torrent.
    mutating func runOnDisk(
        _ name: StaticString, within limit: Limit,
        _ work: @escaping @Sendable () throws(DiskFailure) -> TorrentJobResult
    ) {
        run(name, within: limit) {
            do throws(DiskFailure) { return try work() } catch { return .failed(error.description) }
        }
    }

    mutating func run(
        _ name: StaticString, within limit: Limit? = nil, _ work: @escaping @Sendable () -> TorrentJobResult
    ) {
        let key: TorrentKey = current.key
        if let limit { running[limit, default: 0] += 1 }
        context.jobs.append(jobs.add(name) { (key, limit, work()) })
    }

    mutating func endJob(_ ticket: UInt64) -> (TorrentKey, TorrentJobResult)? {
        guard let (key, limit, result) = jobs.takeResult(of: ticket) else { return nil }
        if let limit { vacate(limit) }
        return (key, result)
    }

    mutating func fetch(_ request: FetchRequest, from mirror: String) -> UInt64 {
        lastNumber += 1
        fetches[lastNumber] = (current.key, mirror)
        running[.mirror(mirror), default: 0] += 1
        context.effects.append(.fetch(ticket: lastNumber, request))
        return lastNumber
    }

    mutating func endFetch(_ ticket: UInt64) -> TorrentKey? {
        guard let fetch = fetches.removeValue(forKey: ticket) else { return nil }
        relieve(.fetch)
        vacate(.mirror(fetch.mirror))
        return fetch.torrent
    }

    private mutating func vacate(_ limit: Limit) {
        running[limit] = running[limit].flatMap { $0 > 1 ? $0 - 1 : nil }
        relieve(limit)
    }

    mutating func dial(_ endpoint: Endpoint) {
        lastNumber += 1
        connections.insert(.dialed(lastNumber), remote: endpoint, torrent: current.key, now: now)
        context.effects.append(.dial(.dialed(lastNumber), to: endpoint))
    }

    mutating func send(_ message: PeerWireMessage, to stream: StreamID) { send(message.encoded, to: stream) }

    /// Sends bytes, or marks the stream as clogged if too much is unsent. Its torrent then closes it within a second.
    mutating func send(_ bytes: [UInt8], to stream: StreamID) {
        guard !bytes.isEmpty, connections[stream]?.isClogged == false else { return }
        guard connections[stream]?.unsentBytes ?? 0 <= Self.maxUnsentBytes else {
            connections[stream]?.isClogged = true
            return
        }
        connections[stream]?.unsentBytes += bytes.count
        connections[stream]?.lastSent = context.now
        context.effects.append(.send(stream, bytes))
    }

    mutating func close(_ stream: StreamID) {
        guard let connection = connections.remove(stream) else { return }
        context.effects.append(.close(stream))
        relieve(.dial)
        relieve(.address(ConnectionTable.owner(of: connection.remote.ip)))
    }
}
