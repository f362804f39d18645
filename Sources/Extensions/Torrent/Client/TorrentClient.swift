import DequeModule
import StarlingBencode
package import StarlingDevP2P
import StarlingPrimitives
package import StarlingSansIO

/// A BitTorrent v1 client that downloads and seeds any number of torrents on one TCP port.
///
/// It routes each input to one torrent, so the cost of an input doesn't depend on their number.
package struct TorrentClient: SocketProtocol {
    package typealias Command = TorrentCommand
    package typealias Event = TorrentEvent

    /// A uTP packet names no torrent, so it triggers announces only if the client has at most this many torrents.
    private static let maxHintedTorrents: Int = 16

    private var resources: TorrentResources
    private var torrents: [TorrentKey: Torrent] = [:]
    private var keys: [Hash20: TorrentKey] = [:]
    private var lastKey: TorrentKey = 0
    private var ticks: DeadlineHeap<TorrentKey> = DeadlineHeap()
    private var isStopped: Bool = false
    /// Whether the event `removedAll` has yet to be emitted.
    private var isRemovingAll: Bool = false
    private var nextUTPHint: Instant = Instant(nanoseconds: 0)

    /// - Parameter sharesUDPSocket: whether a DHT binds the UDP socket, whose inputs the client then gets too.
    package init(options: TorrentOptions = TorrentOptions(), sharesUDPSocket: Bool = false) {
        resources = TorrentResources(options: options, sharesUDPSocket: sharesUDPSocket)
    }

    package var deadline: Instant? {
        isStopped
            ? nil : .earliest(ticks.next, resources.connections.handshakeDeadlines.next, resources.announcer.deadline)
    }

    package var namedMetrics: [NamedMetric] {
        resources.metrics.counters + [
            .gauge("torrent_torrents", "Torrents that are being downloaded or seeded.", Double(torrents.count)),
            .gauge(
                "torrent_connections", "BitTorrent connections, including dials.", Double(resources.connections.count)),
            .gauge(
                "torrent_buffered_bytes", "Unverified pieces and metadata in memory.", Double(resources.bufferedBytes)),
        ]
    }

    package mutating func handle(_ input: SocketInput, _ context: inout SocketContext<TorrentEvent>) {
        run(in: &context) { $0.handle(input) }
    }

    package mutating func handle(command: TorrentCommand, _ context: inout SocketContext<TorrentEvent>) {
        run(in: &context) { client in
            switch command {
            case .add(let request): client.add(request)
            case .addPeers(let infoHash, let peers, let areConfigured):
                client.advance(client.keys[infoHash]) {
                    $0.group.addresses.add(peers, from: areConfigured ? .configured : .lookup, now: $1.now)
                }
            case .remove(let infoHash): client.remove(client.keys[infoHash])
            case .removeAll:
                for key in client.torrents.keys.sorted() { client.remove(key) }
                client.isRemovingAll = true
            }
        }
    }

    private mutating func run(in context: inout SocketContext<TorrentEvent>, _ body: (inout Self) -> Void) {
        guard !isStopped else { return }
        swap(&resources.context, &context)
        resources.connections.expireBans(now: resources.now)
        body(&self)
        if !isStopped {
            while let (key, ticket, result) = resources.announcer.results.popFirst() {
                advance(key) { $0.announced(ticket, result, &$1) }
            }
            while let key = resources.nextWaiter() { advance(key) }
            serveUploads()
            resources.announcer.advance(&resources.context)
        }
        if isRemovingAll, !resources.announcer.delaysShutdown {
            isRemovingAll = false
            resources.context.events.append(.removedAll)
        }
        swap(&resources.context, &context)
    }

    private mutating func handle(_ input: SocketInput) {
        resources.announcer.handle(input, &resources.context)
        switch input {
        case .started:
            resources.peerID = Hash20(Array("-SG0100-".utf8) + resources.context.random.bytes(12)) ?? Hash20()
            guard let port = resources.options.port else { return }
            resources.isAwaitingPort = true
            resources.context.effects.append(.listen(port: port))
        case .listening(let port):
            (resources.port, resources.isAwaitingPort) = (port, false)
            resources.context.events.append(.listening(port: port))
        case .bindFailed(let reason):
            resources.isAwaitingPort = false
            resources.context.events.append(.bindFailed(reason))
        case .accepted(let stream, let remote): accept(stream, from: remote)
        case .connected(let stream):
            if let infoHash = resources.connections[stream]?.torrent.flatMap({ torrents[$0]?.infoHash }) {
                sendHandshake(infoHash, to: stream)
            }
        case .received(let stream, let bytes): receive(bytes, on: stream)
        case .sent(let stream, let bytes):
            guard let unsent = resources.connections[stream]?.unsentBytes else { return }
            resources.connections[stream]?.unsentBytes = max(0, unsent - bytes)
            if unsent >= UploadQueue.maxUnsentBytes { resources.uploads.add(stream) }
        case .closed(let stream): close(stream)
        case .fetched(let ticket, let result): advance(resources.endFetch(ticket)) { $0.fetched(ticket, result, &$1) }
        case .uploadGranted(let bytes): resources.uploads.granted(bytes)
        case .jobCompleted(let ticket): jobEnded(ticket)
        case .deadlineReached:
            while let stream = resources.connections.handshakeDeadlines.popDue(resources.now) { close(stream) }
            while let key = ticks.popDue(resources.now) { call(key, wakes: false) { $0.tick(&$1) } }
        case .stopping: isStopped = true
        case .datagram(let bytes, _): handleUTPAttempt(bytes)
        case .bound, .resolved: break
        }
    }

    /// Asks the trackers for new peers after a uTP ST_SYN (BEP 29), because Transmission 3 doesn't fall back to TCP, but
    /// accepts our dial. Dialing the sender directly would reveal the info hashes to anyone who sends a datagram.
    private mutating func handleUTPAttempt(_ packet: [UInt8]) {
        let isSYN = packet.count >= 20 && packet[0] == 0x41
        guard isSYN, resources.now >= nextUTPHint, torrents.count <= Self.maxHintedTorrents else { return }
        nextUTPHint = resources.now + .seconds(1)
        for key in torrents.keys.sorted() { advance(key) { torrent, _ in torrent.trackers.announceEarly() } }
    }

    private mutating func add(_ request: TorrentRequest) {
        var request = request
        let metainfo: Metainfo?
        do {
            metainfo = try validate(request)
        } catch {
            remove(keys[request.infoHash])
            return resources.context.events.append(.failed(request.infoHash, reason: error.description))
        }
        if let earlier = keys[request.infoHash].flatMap({ torrents[$0]?.request.selection }), !earlier.isEmpty,
            request.selection.isEmpty || !Set(earlier).isSuperset(of: request.selection)
        {
            if !request.selection.isEmpty { request.selection += earlier }
            remove(keys[request.infoHash])
        }
        if keys[request.infoHash] == nil {
            lastKey += 1
            (keys[request.infoHash], torrents[lastKey]) = (lastKey, Torrent(request, now: resources.now))
        }
        advance(keys[request.infoHash]) { torrent, resources in
            torrent.repeatEvents(includingMetadata: metainfo == nil, &resources)
            if let metainfo, torrent.group.download == nil { torrent.start(metainfo, &resources) }
            torrent.group.addresses.add(request.peers, from: .configured, now: resources.now)
        }
    }

    private func validate(_ request: TorrentRequest) throws(MetainfoError) -> Metainfo? {
        guard keys[request.infoHash] != nil || torrents.count < resources.options.maxTorrents else {
            throw MetainfoError("the client has \(torrents.count) torrents, which is the limit; remove some")
        }
        let count = max(request.mirrors.count, request.trackers.count)
        guard count <= SourceURL.maxCount else {
            throw MetainfoError("\(count) mirrors or trackers were given; the limit is \(SourceURL.maxCount) of each")
        }
        for url in request.mirrors where SourceURL(mirror: url) == nil {
            throw MetainfoError("\(quoted(url)) isn't an HTTP or HTTPS URL; other mirrors aren't supported")
        }
        for url in request.trackers where SourceURL(tracker: url) == nil {
            throw MetainfoError(
                "\(quoted(url)) isn't an HTTP, HTTPS or udp://HOST:PORT URL; other trackers aren't supported")
        }
        guard let bytes = request.metainfo else { return nil }
        let metainfo: Metainfo = try Metainfo(bytes)
        guard metainfo.infoHash == request.infoHash else {
            throw MetainfoError("the torrent has the info hash \(metainfo.infoHash), not \(request.infoHash)")
        }
        return metainfo
    }

    private mutating func remove(_ key: TorrentKey?) {
        guard let key, let torrent = torrents.removeValue(forKey: key) else { return }
        keys[torrent.infoHash] = nil
        ticks.set(key, to: nil)
        resources.current = (key, torrent.infoHash)
        torrent.stop(&resources)
    }

    /// Calls a torrent if it still exists, and then updates its timer, or removes it if it has failed.
    private mutating func call(
        _ key: TorrentKey?, wakes: Bool = true, _ body: (inout Torrent, inout TorrentResources) -> Void
    ) {
        guard let key, let index = torrents.index(forKey: key) else { return }
        resources.current = (key, torrents.values[index].infoHash)
        body(&torrents.values[index], &resources)
        if wakes { torrents.values[index].wake(now: resources.now) }
        ticks.set(key, to: torrents.values[index].nextTick)
        guard let reason = torrents.values[index].failure else { return }
        resources.context.events.append(.failed(resources.current.infoHash, reason: reason))
        remove(key)
    }

    private mutating func advance(
        _ key: TorrentKey?, after body: (inout Torrent, inout TorrentResources) -> Void = { _, _ in }
    ) {
        call(key, body)
        // Waiting torrents get the capacity that this one has freed, before it can take it again.
        while let waiter = resources.nextWaiter() { call(waiter) { $0.advance(&$1) } }
        call(key) { $0.advance(&$1) }
    }

    private mutating func jobEnded(_ ticket: UInt64) {
        guard let (key, result) = resources.endJob(ticket) else { return }
        // A read is frequent, and enables nothing but the next read.
        if case .read = result { return call(key) { $0.jobEnded(result, &$1) } }
        advance(key) { $0.jobEnded(result, &$1) }
    }

    private mutating func accept(_ stream: StreamID, from remote: Endpoint) {
        guard resources.connections.count < resources.options.maxConnections, !resources.connections.isBanned(remote),
            resources.connections.count(at: remote.ip) < resources.options.maxConnectionsPerAddress
        else { return resources.context.effects.append(.close(stream)) }
        resources.connections.insert(stream, remote: remote, torrent: nil, now: resources.now)
    }

    private mutating func close(_ stream: StreamID) {
        guard let connection = resources.connections[stream] else { return }
        resources.close(stream)
        advance(connection.torrent) { torrent, resources in
            if let index = torrent.group.index(of: stream) {
                torrent.group.close(index, &resources)
            } else if !connection.hasHandshake {
                let isSeeding: Bool = torrent.group.download?.isComplete ?? false
                torrent.group.addresses.dialEnded()
                torrent.group.addresses.closed(
                    connection.remote, wasUseful: false, isSeeding: isSeeding, now: resources.now)
            }
        }
    }

    private mutating func receive(_ bytes: [UInt8], on stream: StreamID) {
        resources.connections[stream]?.reader.append(bytes)
        resources.connections[stream]?.lastReceived = resources.context.now
        do {
            while let message = try resources.connections[stream]?.reader.next() {
                if case .handshake(let infoHash, let id, let hasExtensions) = message {
                    shakeHands(stream, infoHash: infoHash, id: id, hasExtensions: hasExtensions)
                    continue
                }
                call(resources.connections[stream]?.torrent) { torrent, resources in
                    if let index = torrent.group.index(of: stream) {
                        torrent.group.receive(message, from: index, &resources)
                    }
                    torrent.group.removeClosed(&resources)
                }
            }
        } catch {
            close(stream)
        }
    }

    private mutating func shakeHands(_ stream: StreamID, infoHash: Hash20, id: Hash20, hasExtensions: Bool) {
        guard let key = keys[infoHash], let remote = resources.connections[stream]?.remote,
            resources.connections[stream]?.torrent ?? key == key
        else { return close(stream) }
        resources.connections.completeHandshake(stream, torrent: key)
        if stream.isAccepted { sendHandshake(infoHash, to: stream) } else { resources.relieve(.dial) }
        advance(key) { $0.group.admit(stream, remote: remote, id: id, hasExtensions: hasExtensions, &$1) }
    }

    private mutating func sendHandshake(_ infoHash: Hash20, to stream: StreamID) {
        resources.send(.handshake(infoHash: infoHash, peerID: resources.peerID, hasExtensions: true), to: stream)
    }

    private mutating func serveUploads() {
        var hasCredit: Bool = true
        while hasCredit, let stream = resources.uploads.first, resources.hasCapacity(.read) {
            guard let key = resources.connections[stream]?.torrent, let index = torrents[key]?.group.index(of: stream),
                resources.connections[stream]?.unsentBytes ?? 0 < UploadQueue.maxUnsentBytes
            else {
                resources.uploads.removeFirst()
                continue
            }
            call(key) { hasCredit = $0.group.serve(index, &$1) }
        }
    }
}
