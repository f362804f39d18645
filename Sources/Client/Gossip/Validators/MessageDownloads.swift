import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingSansIO

/// Fetches the consensus messages that peers announce.
///
///     Have -> outline -> matched with the pool -> missing transactions, piece by piece -> complete -> `end`
///
/// A *piece* is the set of transactions in one request. If a download is slow, further announcers are asked. Downloads
/// of the same transactions request different pieces and share the responses, so a slow peer adds little delay, and a
/// second peer little traffic.
struct MessageDownloads: Sendable {
    enum Action: Sendable {
        case send(BFTMessage, Peer)
        /// The message is complete, but hasn't been checked against its ID yet.
        case complete(TopicMessageID, OutlinedMessage, Peer)
        /// The peer has contradicted itself.
        case breach(Peer)
    }

    private struct Source: Sendable {
        let peer: Peer
        var announced: [(id: TopicMessageID, at: Instant)] = []
        /// When the cost of the peer's earlier messages is paid off, at `bytesPerSecond`.
        var busyUntil: Instant
    }

    private struct Download: Sendable {
        enum Stage: Equatable {
            case outline
            /// A response has arrived, so the pool is searched before the next request.
            case unmatched
            /// Other peers have been asked for the missing transactions.
            case waiting
            case requested([Int])
            case complete
            case obsolete
        }

        let id: TopicMessageID
        let peer: Peer
        var stage: Stage = .outline
        /// The time of the last request or progress.
        var since: Instant
        var partial: PartialMessage?
        var pieceBytes: Int = MessageDownloads.minPieceBytes
    }

    static let maxAnnounced: Int = 512
    private static let maxPerPeer: Int = 3
    private static let maxBytes: Int = 64 << 20
    /// The rate at which one peer can make this node rebuild messages, which costs the peer far fewer bytes.
    private static let bytesPerSecond: Double = 16 * 1_048_576
    private static let minPieceBytes: Int = 128 << 10
    /// The delay of a new download for each running download of the same message. It is also the response time below
    /// which the piece size doubles.
    private static let stagger: Duration = .milliseconds(500)
    /// How long a download waits before it requests transactions that other downloads have requested, per such request
    /// (counting at most four).
    private static let duplicateRequestDelay: Duration = .seconds(2)
    private static let timeout: Duration = .seconds(60)

    private var sources: [Source] = []
    private var downloads: [Download] = []
    /// The number of the last finalized block. No transactions are requested for proposals up to it.
    var finalized: UInt64 = 0
    var actions: [Action] = []
    /// The announcements and downloads that a limit or the timeout has ended.
    private(set) var droppedCount: UInt64 = 0

    var isIdle: Bool { downloads.isEmpty && sources.allSatisfy(\.announced.isEmpty) }

    /// Whether the peer's last message requires `advance` and `start` at once. Other work waits for the next poll, so
    /// that a flood of useless messages is cheap.
    func hasWork(for peer: Peer, about id: TopicMessageID, now: Instant) -> Bool {
        if !actions.isEmpty || downloads.contains(where: { $0.stage == .unmatched }) { return true }
        return !downloads.contains { $0.id == id }
            && sources.contains { $0.peer == peer && $0.announced.last?.id == id && hasCapacity($0, now: now) }
    }

    private func hasCapacity(_ source: Source, now: Instant) -> Bool {
        source.busyUntil <= now + .seconds(1) && downloads.count { $0.peer == source.peer } < Self.maxPerPeer
    }

    mutating func peerJoined(_ peer: Peer, now: Instant) { sources.append(Source(peer: peer, busyUntil: now)) }

    mutating func peerLeft(_ peer: Peer) {
        sources.removeAll { $0.peer == peer }
        downloads.removeAll { $0.peer == peer }
    }

    mutating func announced(_ id: TopicMessageID, by peer: Peer, now: Instant) {
        guard let source = sources.firstIndex(where: { $0.peer == peer }) else { return }
        sources[source].announced.append((id, now))
        guard sources[source].announced.count > Self.maxAnnounced else { return }
        sources[source].announced.removeFirst()
        droppedCount += 1
    }

    /// Ends the download from one peer.
    mutating func end(_ id: TopicMessageID, from peer: Peer) { downloads.removeAll { $0.id == id && $0.peer == peer } }

    /// The peers that have announced a message that hasn't arrived.
    func announcers(of id: TopicMessageID) -> [Peer] {
        downloads.filter { $0.id == id }.map(\.peer)
            + sources.filter { $0.announced.contains { $0.id == id } }.map(\.peer)
    }

    /// Forgets a message that has arrived.
    mutating func cancel(_ id: TopicMessageID) {
        downloads.removeAll { $0.id == id }
        for source in sources.indices { sources[source].announced.removeAll { $0.id == id } }
    }

    // MARK: Responses

    mutating func received(_ outline: MessageOutline, of id: TopicMessageID, from peer: Peer, now: Instant) {
        guard let index = index(of: id, from: peer), downloads[index].stage == .outline else { return }
        var partial = PartialMessage(outline)
        for case let other? in downloads.map(\.partial) where other.outline.digest == outline.digest {
            partial.match { other.transactions.forEach($0) }
        }
        downloads[index].partial = partial
        move(index, to: .unmatched, now: now)
        charge(peer, bytes: outline.transactionBytes + 16 * outline.byteCount, now: now)
    }

    mutating func received(_ list: EncodedList<Transaction>, of id: TopicMessageID, from peer: Peer, now: Instant) {
        guard let index = index(of: id, from: peer), case .requested(let indices) = downloads[index].stage else {
            return
        }
        guard (1...indices.count).contains(list.count), let response = try? list.decoded(),
            downloads[index].partial?.insert(response, at: Array(indices.prefix(list.count))) == true
        else { return breach(by: peer) }
        let (bytes, isQuick) = (downloads[index].pieceBytes, now - downloads[index].since < Self.stagger)
        downloads[index].pieceBytes = isQuick ? min(2 * bytes, 2 << 20) : max(bytes / 2, Self.minPieceBytes)
        move(index, to: .unmatched, now: now)
        for other in downloads.indices where downloads[other].partial?.match({ response.forEach($0) }) == true {
            if downloads[other].stage == .waiting { downloads[other].since = now }
        }
    }

    mutating func breach(by peer: Peer) {
        peerLeft(peer)
        actions.append(.breach(peer))
    }

    // MARK: Requests

    /// Starts the downloads that are due.
    mutating func start(now: Instant) {
        for source in sources.indices where !sources[source].announced.isEmpty {
            let peer = sources[source].peer
            while hasCapacity(sources[source], now: now),
                let next = sources[source].announced.firstIndex(where: { id, time in
                    time + peer.scaled(Self.stagger) * downloads.count { $0.id == id } <= now
                })
            {
                let id = sources[source].announced.remove(at: next).id
                guard index(of: id, from: peer) == nil else { continue }
                downloads.append(Download(id: id, peer: peer, since: now))
                actions.append(.send(BFTMessage(.getOutline, about: id), peer))
                charge(peer, bytes: Self.minPieceBytes, now: now)
            }
        }
    }

    /// Continues all downloads.
    ///
    /// - Parameter visit: passes each transaction that this node has to its argument.
    mutating func advance(now: Instant, matching visit: ((Transaction) -> Void) -> Void) {
        enforceLimits(now: now)
        var liars: [Peer] = []
        for index in downloads.indices {
            if downloads[index].stage == .unmatched {
                downloads[index].partial?.match(visit)
                downloads[index].stage = .waiting
            }
            if downloads[index].stage == .waiting, !proceed(index, now: now) { liars.append(downloads[index].peer) }
        }
        downloads.removeAll { $0.stage == .obsolete }
        for peer in liars { breach(by: peer) }
    }

    /// Completes a download, or requests its next piece. Returns false if the outline is invalid.
    private mutating func proceed(_ index: Int, now: Instant) -> Bool {
        let download = downloads[index]
        guard let partial = download.partial,
            !downloads.contains(where: { $0.id == download.id && $0.stage == .complete })
        else { return true }
        guard partial.isComplete else {
            requestPiece(index, of: partial, now: now)
            return true
        }
        let message = OutlinedMessage(outline: partial.outline, transactions: partial.transactions)
        guard message.outline.describes(message.transactions) else {
            downloads[index].partial?.discardMatches()
            return partial.matchesShortIDs && proceed(index, now: now)
        }
        move(index, to: .complete, now: now)
        actions.append(.complete(download.id, message, download.peer))
        return true
    }

    private mutating func requestPiece(_ index: Int, of partial: PartialMessage, now: Instant) {
        let (download, outline) = (downloads[index], partial.outline)
        guard outline.number > finalized else { return move(index, to: .obsolete, now: now) }
        var requests: [[Int]] = []
        for other in downloads where partial.matchesShortIDs && other.partial?.outline.digest == outline.digest {
            if case .requested(let indices) = other.stage { requests.append(indices) }
        }
        let isPatient = now - download.since < download.peer.scaled(Self.duplicateRequestDelay) * min(requests.count, 4)
        let taken = isPatient ? Set(requests.joined()) : []
        let count = max(1, download.pieceBytes * outline.transactionCount / max(1, outline.transactionBytes))
        // Request from the end, because transaction gossip delivers the first transactions in the meantime.
        let piece = Array(partial.missing.filter { !taken.contains($0) }.suffix(count))
        guard !piece.isEmpty else { return }
        move(index, to: .requested(piece), now: now)
        actions.append(
            .send(BFTMessage(.getTransactions(TransactionIndices(piece)), about: download.id), download.peer))
    }

    private mutating func enforceLimits(now: Instant) {
        let count = downloads.count
        downloads.removeAll { now - $0.since > $0.peer.timeout(Self.timeout) }
        while downloads.reduce(0, { $0 + ($1.partial?.byteCount ?? 0) }) > Self.maxBytes {
            let shares = Dictionary(
                downloads.map { ($0.peer.connection, $0.partial?.byteCount ?? 0) }, uniquingKeysWith: +)
            let largest = shares.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
            downloads.removeAll { $0.peer.connection == largest }
        }
        droppedCount += UInt64(count - downloads.count)
    }

    private mutating func move(_ index: Int, to stage: Download.Stage, now: Instant) {
        downloads[index].stage = stage
        downloads[index].since = now
    }

    private mutating func charge(_ peer: Peer, bytes: Int, now: Instant) {
        guard let source = sources.firstIndex(where: { $0.peer == peer }) else { return }
        sources[source].busyUntil = max(sources[source].busyUntil, now) + .seconds(Double(bytes) / Self.bytesPerSecond)
    }

    private func index(of id: TopicMessageID, from peer: Peer) -> Int? {
        downloads.firstIndex { $0.id == id && $0.peer == peer }
    }
}
