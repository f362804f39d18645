public import StarlingBencode
import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
package import StarlingRuntime
public import StarlingTorrent
import Synchronization

/// A BitTorrent client with a DHT node, on real sockets.
///
///     let node = try await TorrentNode.start(TorrentSettings(bootstrap: [seed]))
///     try await node.download(MagnetLink(text), to: "downloads") { print($0.verifiedBytes) }
///     await node.stop()
///
/// A started node must be stopped. Cancelling a task ends the operation that it waits for.
public final class TorrentNode: Sendable {
    private enum Goal {
        case metadata
        case seed
        case download(DownloadOptions)
    }

    let router: EventRouter
    private let service: NodeService
    let settings: TorrentSettings
    /// The bootstrap names whose first lookup is running, and whether any bootstrap node has an address.
    let bootstrap: Mutex<(pendingNames: Int, hasAddress: Bool)>
    private let portEvents: AsyncStream<ContentEvent>
    private let ports: Mutex<(tcp: UInt16, udp: UInt16?)> = Mutex((0, nil))

    // MARK: Lifetime

    /// Registers the protocols with a devp2p node that hasn't started, whose upload limits then apply. Call
    /// `waitUntilListening` after its start. The torrent node stops with it.
    package init(in service: NodeService, _ settings: TorrentSettings) async throws(NodeServiceError) {
        let router: EventRouter = EventRouter(warn: settings.onWarning)
        self.service = service
        self.router = router
        self.settings = settings
        bootstrap = Mutex((settings.namedBootstrap.count, !settings.bootstrap.isEmpty))
        portEvents = router.subscribe(to: .ports)
        try await service.register(
            settings.contentProtocol, on: settings.bindHost, allows: settings.allowsAddress, onEvent: router.route,
            onStop: router.finish)
    }

    /// Opens the ports, and joins the DHT in the background.
    ///
    /// - Throws: if a port can't be bound.
    public static func start(_ settings: TorrentSettings = TorrentSettings()) async throws(TorrentError) -> TorrentNode
    {
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        var kernel: NodeConfiguration = NodeConfiguration(
            key: .generate(using: &random), clientID: "Starling", udpPort: 0, tcpPort: 0)
        (kernel.discoveryEnabled, kernel.maxPeers, kernel.uploadLimits) = (false, 0, settings.uploadLimits)
        var configuration: NodeServiceConfiguration = NodeServiceConfiguration(node: kernel)
        // The kernel always has a devp2p port, which nobody needs here.
        configuration.bindHost = "127.0.0.1"
        let service: NodeService = NodeService(configuration: configuration, store: MemoryStore())
        do {
            let node: TorrentNode = try await TorrentNode(in: service, settings)
            try await service.start()
            try await node.waitUntilListening()
            return node
        } catch {
            await service.stop()
            throw TorrentError("\(error)")
        }
    }

    /// Call this once. It throws if a port can't be bound.
    package func waitUntilListening() async throws(TorrentError) {
        for await event in portEvents {
            switch event {
            case .torrent(.listening(let port)): ports.withLock { $0.tcp = port }
            case .dht(.bound(let port)): ports.withLock { $0.udp = port }
            case .torrent(.bindFailed(let reason)), .dht(.bindFailed(let reason)): throw TorrentError(reason)
            default: continue
            }
            if port != 0, settings.dht == .off || dhtPort != nil { return await resolveBootstrapNames() }
        }
        throw .cancelled
    }

    /// Notifies the trackers, which takes at most a few seconds, and closes all connections and ports. A later download
    /// resumes.
    public func stop() async {
        // The caller's task may be cancelled already.
        await Task {
            let events = router.subscribe(to: .shutdown)
            guard (try? await service.send(ContentCommand.removeAll, to: .sockets)) != nil else { return }
            for await _ in events { return }
        }.value
        await service.stop()
    }

    /// The TCP port on which the node accepts BitTorrent peers.
    public var port: UInt16 { ports.withLock { $0.tcp } }

    /// The UDP port of the DHT; nil if the DHT is off.
    public var dhtPort: UInt16? { ports.withLock { $0.udp } }

    // MARK: Torrents

    /// Verifies a torrent's files in a directory, and then seeds them until `remove` or `stop`.
    ///
    /// - Throws: if a file is missing or differs from the torrent.
    public func seed(
        _ torrent: Metainfo, from directory: String, sources: TorrentSources = TorrentSources(),
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) {
        try await transfer(torrent.infoHash, torrent, directory, sources, .seed, onStatus)
    }

    /// Downloads the pieces that the directory lacks, and then seeds the torrent until `remove` or `stop`.
    ///
    /// It waits for peers without a time limit. `onStatus` is called about once a second, and says what a stalled download
    /// waits for. It completes a partial copy of a file, but throws rather than overwrite one that differs.
    public func download(
        _ torrent: Metainfo, to directory: String, sources: TorrentSources = TorrentSources(),
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) {
        try await download(torrent, to: directory, sources: sources, options: DownloadOptions(), onStatus: onStatus)
    }

    /// Downloads a torrent with options, such as a selection of its files.
    public func download(
        _ torrent: Metainfo, to directory: String, sources: TorrentSources = TorrentSources(), options: DownloadOptions,
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) {
        try await transfer(torrent.infoHash, torrent, directory, sources, .download(options), onStatus)
    }

    /// Downloads a torrent's metadata from peers, and then its files. The link's peers are added to the sources.
    @discardableResult
    public func download(
        _ link: MagnetLink, to directory: String, sources: TorrentSources = TorrentSources(),
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) -> Metainfo {
        try await download(link, to: directory, sources: sources, options: DownloadOptions(), onStatus: onStatus)
    }

    /// Downloads a magnet link with options, such as a selection of its files.
    @discardableResult
    public func download(
        _ link: MagnetLink, to directory: String, sources: TorrentSources = TorrentSources(), options: DownloadOptions,
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) -> Metainfo {
        try await transfer(link.infoHash, nil, directory, sources.adding(link.peers), .download(options), onStatus)
    }

    /// Downloads only the metadata of a torrent that this node doesn't have yet.
    package func metadata(of link: MagnetLink, sources: TorrentSources, onStatus: (TorrentStatus) -> Void)
        async throws(TorrentError) -> Metainfo
    {
        try await transfer(link.infoHash, nil, "", sources.adding(link.peers), .metadata, onStatus)
    }

    /// Stops downloading or seeding a torrent, and keeps its files.
    public func remove(_ infoHash: Hash20) async {
        await send(.remove(infoHash))
        router.forget(infoHash)
    }

    /// The latest status of a torrent; nil if it has none yet, or was removed.
    public func status(of infoHash: Hash20) -> TorrentStatus? { router.status(of: infoHash) }

    /// Does nothing after the node has stopped, when all subscriptions have ended too.
    func send(_ command: ContentCommand) async { try? await service.send(command, to: .sockets) }

    /// Adds a torrent and waits until it is complete. It is removed again if this throws.
    @discardableResult
    private func transfer(
        _ infoHash: Hash20, _ known: Metainfo?, _ directory: String, _ sources: TorrentSources,
        _ goal: Goal, _ onStatus: (TorrentStatus) -> Void
    ) async throws(TorrentError) -> Metainfo {
        let events: AsyncStream<ContentEvent> = router.subscribe(to: .torrent(infoHash))
        var request = TorrentRequest(
            infoHash: infoHash, metainfo: known?.encoded, directory: directory, peers: sources.peers,
            mirrors: sources.mirrors, trackers: sources.trackers)
        switch goal {
        case .metadata: request.mode = .metadataOnly
        case .seed: request.mode = .readOnly
        case .download(let options):
            request.selection = options.files
            request.mode = options.overwrites ? .overwrite : .download
        }
        await send(.add(request, isPrivate: known?.isPrivate == true))
        resolvePeerNames(of: sources, for: infoHash)
        var metainfo: Metainfo? = known
        do throws(TorrentError) {
            for await case .torrent(let event) in events {
                switch event {
                case .status(_, let status): onStatus(status)
                case .metadataReceived(let received):
                    metainfo = received
                    guard case .metadata = goal else { continue }
                    await remove(infoHash)
                    return received
                case .completed: if let metainfo { return metainfo }
                case .failed(_, let reason): throw TorrentError(reason)
                case .listening, .bindFailed, .peerBanned, .needsPeers, .removedAll: break
                }
            }
            throw .cancelled
        } catch {
            await remove(infoHash)
            throw error
        }
    }
}
