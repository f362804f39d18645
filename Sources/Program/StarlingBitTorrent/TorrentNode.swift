import DevP2P
import EthCrypto
import KeyValue
import NodeCore
import Primitives
public import StarlingBencode
import StarlingContent
package import StarlingRuntime
import StarlingSockets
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
    let router: EventRouter
    private let service: NodeService
    private let hasDHT: Bool
    private let portEvents: AsyncStream<ContentEvent>
    private let ports: Mutex<(tcp: UInt16, udp: UInt16?)> = Mutex((0, nil))

    // MARK: Lifetime

    /// Registers the protocols with a devp2p node that hasn't started, whose upload limits then apply. Call
    /// `waitUntilListening` after its start. The torrent node stops with it.
    package init(in service: NodeService, _ settings: TorrentSettings) async throws(NodeServiceError) {
        let router: EventRouter = EventRouter(warn: settings.onWarning)
        (self.service, self.router, hasDHT) = (service, router, settings.dht != .off)
        portEvents = router.subscribe(to: .ports)
        try await service.register(
            settings.contentProtocol, on: settings.bindHost, onEvent: router.route, onStop: router.finish)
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
            if port != 0, !hasDHT || dhtPort != nil { return }
        }
        throw .cancelled
    }

    /// Closes all connections and ports. Verified pieces stay on disk, so a later download resumes.
    public func stop() async { await service.stop() }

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
        try await transfer(torrent.infoHash, torrent, directory, sources) { status throws(TorrentError) in
            onStatus(status)
            guard status.phase == .downloading else { return }
            throw TorrentError(
                "only \(status.verifiedBytes) of \(status.totalBytes) bytes of \(directory)/\(torrent.name) match the torrent; "
                    + "download it first, or choose the directory that has its files")
        }
    }

    /// Downloads the pieces that the directory lacks, and then seeds the torrent until `remove` or `stop`.
    ///
    /// It waits for peers without a time limit. `onStatus` is called about once a second, and says what a stalled download
    /// waits for.
    public func download(
        _ torrent: Metainfo, to directory: String, sources: TorrentSources = TorrentSources(),
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) {
        try await transfer(torrent.infoHash, torrent, directory, sources, onStatus)
    }

    /// Downloads a torrent's metadata from peers, and then its files. The link's peers are added to the sources.
    @discardableResult
    public func download(
        _ link: MagnetLink, to directory: String, sources: TorrentSources = TorrentSources(),
        onStatus: (TorrentStatus) -> Void = { _ in }
    ) async throws(TorrentError) -> Metainfo {
        var sources: TorrentSources = sources
        sources.peers += link.peers
        return try await transfer(link.infoHash, nil, directory, sources, onStatus)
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
        _ onStatus: (TorrentStatus) throws(TorrentError) -> Void
    ) async throws(TorrentError) -> Metainfo {
        try known?.checkLengths(in: directory)
        let events: AsyncStream<ContentEvent> = router.subscribe(to: .torrent(infoHash))
        let request: TorrentRequest = TorrentRequest(
            infoHash: infoHash, metainfo: known?.encoded, directory: directory, peers: sources.peers,
            mirrors: sources.mirrors, trackers: sources.trackers)
        await send(.add(request, isPrivate: known?.isPrivate == true))
        var metainfo: Metainfo? = known
        do throws(TorrentError) {
            for await case .torrent(let event) in events {
                switch event {
                case .status(_, let status): try onStatus(status)
                case .metadataReceived(let received):
                    try received.checkLengths(in: directory)
                    metainfo = received
                case .completed: if let metainfo { return metainfo }
                case .failed(_, let reason): throw TorrentError(reason)
                case .listening, .bindFailed, .peerBanned, .needsPeers: break
                }
            }
            throw .cancelled
        } catch {
            await remove(infoHash)
            throw error
        }
    }
}
