package import StarlingBencode
package import StarlingDHT
package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingTorrent

/// A request to a `ContentProtocol`.
package enum ContentCommand: Hashable, Sendable {
    /// Adds a torrent. With `isPrivate` (BEP 27), the DHT doesn't learn of it.
    case add(TorrentRequest, isPrivate: Bool)
    case remove(Hash20)
    /// Adds peers that the operator has named.
    case addPeers(Hash20, [Endpoint])
    case removeAll
    /// Its number must be below 2^63.
    case dht(DHTCommand)
}

/// An output of a `ContentProtocol`.
package enum ContentEvent: Hashable, Sendable {
    case torrent(TorrentEvent)
    case dht(DHTEvent)
    /// The DHT couldn't announce a torrent or search for its peers. Both are retried.
    case peerSearchFailed(DHTError)
}

/// A BitTorrent client that announces its torrents in a DHT, and finds their peers there.
package struct ContentProtocol: SocketProtocol {
    package let torrentOptions: TorrentOptions
    /// Nil without a DHT.
    package let dhtOptions: DHTOptions?

    private var client: TorrentClient
    private var dht: DHTNode?
    private var port: UInt16?
    private var announced: Set<Hash20> = []
    /// The torrents whose peers the DHT is searching for, by request number.
    private var searches: [UInt64: Hash20] = [:]
    private var lastRequest: UInt64 = Self.firstOwnRequest

    /// Lower request numbers belong to the application.
    private static let firstOwnRequest: UInt64 = 1 << 63

    package init(torrents: TorrentOptions, dht: DHTOptions?) {
        (torrentOptions, dhtOptions) = (torrents, dht)
        client = TorrentClient(options: torrents, sharesUDPSocket: dht != nil)
        self.dht = dht.map { DHTNode($0) }
    }

    package var deadline: Instant? {
        guard let first = client.deadline else { return dht?.deadline }
        return min(first, dht?.deadline ?? first)
    }

    package var namedMetrics: [NamedMetric] { client.namedMetrics + (dht?.namedMetrics ?? []) }

    package mutating func handle(_ input: SocketInput, _ context: inout SocketContext<ContentEvent>) {
        switch input {
        case .started, .bound, .datagram, .bindFailed, .stopping:
            withDHT(&context) { $0.handle(input, &$1) }
            withClient(&context) { $0.handle(input, &$1) }
        case .deadlineReached:
            if dht?.deadline ?? .distantFuture <= context.now { withDHT(&context) { $0.handle(input, &$1) } }
            if client.deadline ?? .distantFuture <= context.now { withClient(&context) { $0.handle(input, &$1) } }
        case .listening, .accepted, .connected, .received, .sent, .closed, .fetched, .resolved,
            .uploadGranted, .jobCompleted:
            withClient(&context) { $0.handle(input, &$1) }
        }
    }

    package mutating func handle(command: ContentCommand, _ context: inout SocketContext<ContentEvent>) {
        switch command {
        case .add(let request, let isPrivate):
            if !isPrivate, announced.insert(request.infoHash).inserted { announce(request.infoHash, &context) }
            withClient(&context) { $0.handle(command: .add(request), &$1) }
        case .remove(let infoHash):
            withdraw(infoHash, &context)
            withClient(&context) { $0.handle(command: .remove(infoHash), &$1) }
        case .addPeers(let infoHash, let peers):
            withClient(&context) { $0.handle(command: .addPeers(infoHash, peers, areConfigured: true), &$1) }
        case .removeAll:
            for infoHash in announced.sorted() { withdraw(infoHash, &context) }
            withClient(&context) { $0.handle(command: .removeAll, &$1) }
        case .dht(let command):
            if dht == nil { context.events.append(.dht(.completed(request: command.request, .failure(.notRunning)))) }
            withDHT(&context) { $0.handle(command: command, &$1) }
        }
    }

    private mutating func withClient(
        _ context: inout SocketContext<ContentEvent>,
        _ body: (inout TorrentClient, inout SocketContext<TorrentEvent>) -> Void
    ) {
        for event in context.lend({ body(&client, &$0) }) {
            context.events.append(.torrent(event))
            switch event {
            case .listening(let bound):
                port = bound
                for infoHash in announced.sorted() { announce(infoHash, &context) }
            case .needsPeers(let infoHash) where dht != nil && !searches.values.contains(infoHash):
                searches[lastRequest + 1] = infoHash
                request(.findProviders(infoHash), &context)
            case .metadataReceived(let metainfo) where metainfo.isPrivate: withdraw(metainfo.infoHash, &context)
            case .failed(let infoHash, _): withdraw(infoHash, &context)
            case .bindFailed, .needsPeers, .metadataReceived, .status, .completed, .peerBanned, .removedAll:
                break
            }
        }
    }

    private mutating func withDHT(
        _ context: inout SocketContext<ContentEvent>, _ body: (inout DHTNode, inout SocketContext<DHTEvent>) -> Void
    ) {
        guard var node = dht.take() else { return }
        let events: [DHTEvent] = context.lend { body(&node, &$0) }
        dht = node
        for event in events {
            guard case .completed(let number, let result) = event, number >= Self.firstOwnRequest else {
                context.events.append(.dht(event))
                continue
            }
            let searched: Hash20? = searches.removeValue(forKey: number)
            if case .failure(let error) = result { context.events.append(.peerSearchFailed(error)) }
            guard case .success(.providers(let peers)) = result, let searched else { continue }
            withClient(&context) { $0.handle(command: .addPeers(searched, peers), &$1) }
        }
    }

    private mutating func request(_ action: DHTCommand.Action, _ context: inout SocketContext<ContentEvent>) {
        lastRequest += 1
        let command: DHTCommand = DHTCommand(request: lastRequest, action)
        withDHT(&context) { $0.handle(command: command, &$1) }
    }

    private mutating func announce(_ infoHash: Hash20, _ context: inout SocketContext<ContentEvent>) {
        if let port { request(.provide(infoHash, port: port), &context) }
    }

    private mutating func withdraw(_ infoHash: Hash20, _ context: inout SocketContext<ContentEvent>) {
        if announced.remove(infoHash) != nil { request(.withdraw(infoHash), &context) }
    }
}
