import DequeModule
import DevP2P
import Primitives
import SansIO
import StarlingBencode
import StarlingSockets

/// Identifies a torrent from `add` to `remove`, so that late results never reach one that was added again.
typealias TorrentKey = Int

/// The result of a torrent's job.
enum TorrentJobResult: Sendable {
    /// The pieces before `end` were hashed, and these of them are valid.
    case checked(valid: [Int], end: Int)
    /// A downloaded piece was hashed, and written if it is valid.
    case hashed(piece: Int, isValid: Bool, PieceSource)
    /// Nil if the metadata doesn't match the info hash.
    case metadata(Metainfo?, bytes: Int, from: Endpoint)
    case read(StreamID, messages: [UInt8], contentBytes: Int)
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
        case check
        case read
    }

    /// The torrents that wait for one limit, in order.
    private struct Waiters: Sendable {
        var order: Deque<TorrentKey> = []
        var members: Set<TorrentKey> = []
    }

    private static let maxReads: Int = 8
    /// Blocks stop far below this, so a peer that reaches it doesn't read at all.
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
    var metrics: TorrentMetrics = TorrentMetrics()
    /// The earliest time at which another torrent may emit `needsPeers`.
    var nextPeerSearch: Instant = Instant(nanoseconds: 0)
    private(set) var bufferedBytes: Int = 0
    private var buffered: [TorrentKey: Int] = [:]
    private var jobs: JobTable<(TorrentKey, Limit?, TorrentJobResult)> = JobTable()
    private var jobCounts: [Limit: Int] = [:]
    private var fetches: [UInt64: TorrentKey] = [:]
    private var lastNumber: UInt64 = 0
    private var waiters: [Limit: Waiters] = [:]
    /// The limits that have gained capacity during this input, once for each waiting torrent that may try again.
    private var relieved: [Limit] = []

    init(options: TorrentOptions) { self.options = options }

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
        case .check: jobCounts[.check, default: 0] < options.maxChecks
        case .read: jobCounts[.read, default: 0] < Self.maxReads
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

    /// Several torrents may try, because the first may not need the capacity any more. The others' timers cover the rest.
    mutating func relieve(_ limit: Limit) {
        if waiters[limit] != nil { relieved += repeatElement(limit, count: 8) }
    }

    /// Reserves memory. One torrent gets at most half of the limit, so that its peers can't block the others.
    mutating func reserve(_ bytes: Int) -> Bool {
        let own: Int = buffered[current.key] ?? 0
        guard own == 0 || own + bytes <= options.maxBufferedBytes / 2 else { return false }
        guard bufferedBytes == 0 || bufferedBytes + bytes <= options.maxBufferedBytes else {
            wait(for: .memory)
            return false
        }
        bufferedBytes += bytes
        buffered[current.key] = own + bytes
        return true
    }

    mutating func release(_ bytes: Int) {
        let own: Int = buffered[current.key] ?? 0
        bufferedBytes -= min(own, bytes)
        buffered[current.key] = own > bytes ? own - bytes : nil
        relieve(.memory)
    }

    mutating func run(
        _ name: StaticString, within limit: Limit? = nil, _ work: @escaping @Sendable () -> TorrentJobResult
    ) {
        let key: TorrentKey = current.key
        if let limit { jobCounts[limit, default: 0] += 1 }
        context.jobs.append(jobs.add(name) { (key, limit, work()) })
    }

    mutating func endJob(_ ticket: UInt64) -> (TorrentKey, TorrentJobResult)? {
        guard let (key, limit, result) = jobs.takeResult(of: ticket) else { return nil }
        if let limit {
            jobCounts[limit, default: 0] -= 1
            relieve(limit)
        }
        return (key, result)
    }

    mutating func fetch(_ request: FetchRequest) -> UInt64 {
        lastNumber += 1
        fetches[lastNumber] = current.key
        context.effects.append(.fetch(ticket: lastNumber, request))
        return lastNumber
    }

    mutating func endFetch(_ ticket: UInt64) -> TorrentKey? {
        relieve(.fetch)
        return fetches.removeValue(forKey: ticket)
    }

    mutating func dial(_ endpoint: Endpoint) {
        lastNumber += 1
        connections.insert(.dialed(lastNumber), remote: endpoint, torrent: current.key, now: now)
        context.effects.append(.dial(.dialed(lastNumber), to: endpoint))
    }

    mutating func send(_ message: PeerWireMessage, to stream: StreamID) { send(message.encoded, to: stream) }

    /// Marks a stream as clogged instead if too much is unsent. Its torrent closes it within a second.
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
