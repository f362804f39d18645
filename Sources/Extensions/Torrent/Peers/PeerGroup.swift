import DequeModule
import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The connected peers of one torrent, and the data that is exchanged with them.
struct PeerGroup: Sendable {
    /// Peers send a keep-alive at least every two minutes.
    private static let silenceTimeout: Duration = .seconds(180)
    private static let keepAliveInterval: Duration = .seconds(60)

    private(set) var peers: [TorrentPeer] = []
    var addresses: DialList = DialList()
    /// Nil until the metadata is known.
    var download: PieceDownload?
    var metadata: MetadataDownload = MetadataDownload()
    /// Set once the existing files are hashed. No block is requested before.
    var isChecked: Bool = false
    var downloaded: TransferRate = TransferRate()
    private var choker: Choker = Choker()

    private var isPrivate: Bool { download?.metainfo.isPrivate ?? false }

    private var isComplete: Bool { download?.isComplete ?? false }

    func index(of stream: StreamID) -> Int? { peers.firstIndex { $0.stream == stream && !$0.isClosed } }

    /// Adds a peer whose handshake has arrived, unless it is this client, a duplicate, or one too many.
    mutating func admit(
        _ stream: StreamID, remote: Endpoint, id: Hash20, hasExtensions: Bool, _ resources: inout TorrentResources
    ) {
        if !stream.isAccepted { addresses.dialEnded() }
        var peer: TorrentPeer = TorrentPeer(stream: stream, remote: remote, id: id, lastInterest: resources.now)
        peer.listener = stream.isAccepted ? nil : remote
        peers.append(peer)
        let new: Int = peers.count - 1
        if id == resources.peerID {
            // This client has dialed itself. The accepting end stays open until the dialing end has read the handshake,
            // and forgotten the address.
            guard !stream.isAccepted else { return peers[new].lastInterest = Instant(nanoseconds: 0) }
            addresses.remove(remote)
            return close(new, &resources)
        }
        // IDs are unauthenticated, so the address must match too.
        if let old = peers[..<new].firstIndex(where: { $0.id == id && $0.remote.ip == remote.ip && !$0.isClosed }) {
            // After a simultaneous dial, both ends keep the connection that the lower ID has dialed.
            let keepsNew: Bool =
                peers[old].stream.isAccepted != stream.isAccepted && stream.isAccepted == (id < resources.peerID)
            close(keepsNew ? old : new, &resources)
        } else if peers.count > resources.options.maxPeersPerTorrent {
            close(new, &resources)
        }
        if let download, download.verified.count > 0 {
            resources.send(.bitfield(download.verified.wire(pieceCount: download.metainfo.pieceCount)[...]), to: stream)
        }
        if hasExtensions { sendExtensionHandshake(to: stream, &resources) }
    }

    mutating func close(_ index: Int, _ resources: inout TorrentResources) {
        peers[index].isClosed = true
        resources.close(peers[index].stream)
    }

    /// Removes the closed peers, and requests their blocks from others.
    mutating func removeClosed(_ resources: inout TorrentResources) {
        var hadRequests: Bool = false
        while let index = peers.firstIndex(where: \.isClosed) {
            var peer: TorrentPeer = peers.remove(at: index)
            hadRequests = download?.abandon(&peer).isEmpty == false || hadRequests
            download?.count(peer.pieces.members, -1)
            metadata.abandon(peer.stream, &resources)
            guard !peer.stream.isAccepted else { continue }
            addresses.closed(peer.remote, wasUseful: peer.rate.total > 0, isSeeding: isComplete, now: resources.now)
        }
        if hadRequests { requestFromAll(&resources) }
    }

    mutating func ban(_ identity: Endpoint, reason: String, _ resources: inout TorrentResources) {
        if resources.connections.ban(identity, now: resources.now) {
            resources.metrics.bans += 1
            download?.clearSuspicion()
            resources.context.events.append(.peerBanned(resources.current.infoHash, identity, reason: reason))
        }
        for index in peers.indices where resources.connections.isBanned(peers[index].identity) {
            close(index, &resources)
        }
    }

    mutating func receive(_ message: PeerWireMessage, from index: Int, _ resources: inout TorrentResources) {
        switch message {
        case .handshake, .keepAlive, .unknown: break
        case .choke:
            peers[index].isChoking = true
            if download?.abandon(&peers[index]).isEmpty == false { requestFromAll(&resources) }
        case .unchoke:
            peers[index].isChoking = false
            update(index, &resources)
        case .interested, .notInterested:
            peers[index].isInterested = message == .interested
            choker.fill(&peers, &resources)
        case .have(let piece): add([piece], to: index, &resources)
        case .bitfield(let bytes):
            // aria2 sends bitfields in mid-connection in place of many `have` messages.
            add(Bitfield(wire: bytes).subtracting(peers[index].pieces), to: index, &resources)
        case .request(let range): if !peers[index].enqueue(range, of: download, &resources) { close(index, &resources) }
        case .cancel(let range):
            if let place = peers[index].requestedBlocks.firstIndex(of: range) {
                peers[index].requestedBlocks.remove(at: place)
            }
        case .block(let piece, let offset, let data):
            receive(data, BlockRange(piece: piece, offset: offset, length: data.count), from: index, &resources)
        case .extended(let id, let payload): receive(extension: id, payload, from: index, &resources)
        }
    }

    /// Begins to use the metadata, with the pieces that the peers have announced so far.
    mutating func start(_ storage: TorrentStorage, _ resources: inout TorrentResources) {
        download = PieceDownload(storage)
        for index in peers.indices {
            metadata.abandon(peers[index].stream, &resources)
            let announced: [Int] = peers[index].pieces.members
            peers[index].pieces = Bitfield()
            add(announced, to: index, &resources)
            if peers[index].metadataID != nil { sendExtensionHandshake(to: peers[index].stream, &resources) }
        }
    }

    /// Records verified pieces, and announces them.
    mutating func markVerified(_ pieces: [Int], _ resources: inout TorrentResources) {
        for piece in pieces { download?.markVerified(piece) }
        let messages: [UInt8] = peers.isEmpty ? [] : pieces.flatMap { PeerWireMessage.have($0).encoded }
        for index in peers.indices {
            peers[index].wantedCount -= pieces.count { peers[index].pieces[$0] }
            resources.send(messages, to: peers[index].stream)
        }
    }

    mutating func requestFromAll(_ resources: inout TorrentResources) {
        if download == nil { metadata.advance(&peers, &resources) }
        for index in peers.indices { update(index, &resources) }
    }

    /// Takes a peer's turn in the upload queue. Returns false if it must wait for a grant.
    mutating func serve(_ index: Int, _ resources: inout TorrentResources) -> Bool {
        guard let download else {
            resources.uploads.removeFirst()
            return true
        }
        defer { if peers[index].requestedBlocks.isEmpty { choker.fill(&peers, &resources) } }
        if isComplete { choker.avoidDuplicate(at: index, &peers, &resources) }
        return peers[index].serve(download, &resources)
    }

    /// Call it once a second while there are peers.
    mutating func tick(_ resources: inout TorrentResources) {
        let now: Instant = resources.now
        download?.spareOrigins(among: peers)
        for index in peers.indices {
            guard let connection = resources.connections[peers[index].stream] else { continue }
            peers[index].rate.tick(seconds: 10)
            if peers[index].isInterested || peers[index].isInteresting { peers[index].lastInterest = now }
            let isCrowded: Bool =
                resources.isCrowded(at: connection.remote.ip) || peers.count >= resources.options.maxPeersPerTorrent
            let isIdle: Bool = now >= peers[index].lastInterest + .seconds(isCrowded ? 10 : 300)
            if isIdle || connection.isClogged || now >= connection.lastReceived + Self.silenceTimeout
                || resources.connections.isBanned(peers[index].identity)
            {
                close(index, &resources)
            } else if peers[index].pipeline.timeOut(now: now) {
                resources.metrics.timeouts += 1
                let ranges: [BlockRange] = download?.abandon(&peers[index]) ?? []
                resources.send(ranges.flatMap { PeerWireMessage.cancel($0).encoded }, to: peers[index].stream)
            } else if now >= connection.lastSent + Self.keepAliveInterval {
                resources.send(.keepAlive, to: peers[index].stream)
            }
        }
        removeClosed(&resources)
        choker.tick(&peers, &resources)
        choker.fill(&peers, &resources)
        exchangePeers(with: peers.indices, &resources)
    }

    /// Updates the interest in a peer, and fills its pipeline.
    private mutating func update(_ index: Int, _ resources: inout TorrentResources) {
        guard isChecked, !peers[index].isClosed else { return }
        if isComplete, peers[index].pieces.count == download?.metainfo.pieceCount {
            if let listener = peers[index].listener { addresses.remove(listener) }
            return close(index, &resources)
        }
        if peers[index].isInteresting != (peers[index].wantedCount > 0) {
            peers[index].isInteresting.toggle()
            resources.send(peers[index].isInteresting ? .interested : .notInterested, to: peers[index].stream)
        }
        if peers[index].isInteresting, !peers[index].isChoking { download?.request(from: &peers[index], &resources) }
    }

    private mutating func add(_ pieces: [Int], to index: Int, _ resources: inout TorrentResources) {
        guard pieces.last ?? 0 < download?.metainfo.pieceCount ?? Metainfo.maxPieces else {
            return close(index, &resources)
        }
        let new: [Int] = pieces.filter { !peers[index].pieces[$0] }
        guard !new.isEmpty else { return }
        if new.count == download?.metainfo.pieceCount { peers[index].isOrigin = true }
        for piece in new { peers[index].pieces[piece] = true }
        peers[index].wantedCount += new.count { download?.needed[$0] == true }
        download?.count(new, 1)
        update(index, &resources)
    }

    private mutating func receive(
        _ data: ArraySlice<UInt8>, _ range: BlockRange, from index: Int, _ resources: inout TorrentResources
    ) {
        downloaded.add(data.count)
        resources.metrics.downloadedBytes += UInt64(data.count)
        // A block may have crossed a cancel on the wire.
        guard peers[index].pipeline.complete(range, now: resources.now) else { return }
        peers[index].rate.add(data.count)
        if download?.store(data, range, from: .peer(peers[index].identity), now: resources.now) ?? 0 > 1 {
            cancel([range], &resources)
        }
        download?.advance(&resources)
        update(index, &resources)
    }

    /// Cancels the requests for blocks that have arrived.
    mutating func cancel(_ blocks: Set<BlockRange>, _ resources: inout TorrentResources) {
        for index in peers.indices where !blocks.isEmpty {
            let ranges = peers[index].pipeline.remove(where: blocks.contains)
            resources.send(ranges.flatMap { PeerWireMessage.cancel($0).encoded }, to: peers[index].stream)
        }
    }

    private mutating func receive(
        extension id: UInt8, _ payload: ArraySlice<UInt8>, from index: Int, _ resources: inout TorrentResources
    ) {
        guard let kind = TorrentPeer.Extension(rawValue: id) else { return }
        var reader: BencodeReader = BencodeReader(payload, maxValues: 1000)
        guard let message = try? reader.read() else { return close(index, &resources) }
        switch kind {
        case .handshake:
            peers[index].apply(handshake: message)
            guard !resources.connections.isBanned(peers[index].identity) else { return close(index, &resources) }
            if download == nil { metadata.advance(&peers, &resources) }
            exchangePeers(with: index..<index + 1, &resources)
        case .metadata:
            guard let block = message["piece"]?.integer.flatMap({ UInt16(exactly: $0) }).map(Int.init) else { return }
            peers[index].lastInterest = resources.now
            switch message["msg_type"]?.integer.flatMap(MetadataDownload.MessageType.init) {
            case .request: peers[index].enqueue(metadataBlock: block, of: download?.metainfo, &resources)
            case .data: metadata.receive(reader.rest, block: block, from: peers[index], &resources)
            case .reject: metadata.abandon(peers[index].stream, &resources)
            case nil: break
            }
        case .peerExchange:
            guard !isPrivate, !isComplete else { return }
            let sender: IPAddress = peers[index].remote.ip
            // All receivers get the same list. Dialing it in order would leave the peers at its end with few neighbors.
            let named: [Endpoint] = peers[index].exchange.receive(message, from: sender, now: resources.now)
                .shuffled(using: &resources.context.random)
            guard !named.isEmpty else { return }
            addresses.add(named, from: .peer(ConnectionTable.owner(of: sender)), now: resources.now)
            addresses.dial(beside: peers, &resources)
        }
    }

    private mutating func exchangePeers(with indices: Range<Int>, _ resources: inout TorrentResources) {
        guard !isPrivate else { return }
        let listeners: [Endpoint] = peers.compactMap(\.listener)
        for index in indices {
            guard let id = peers[index].exchangeID,
                let message = peers[index].exchange.message(
                    listing: listeners, to: peers[index].identity, now: resources.now)
            else { continue }
            resources.send(.extended(id: id, message.encoded[...]), to: peers[index].stream)
        }
    }

    private func sendExtensionHandshake(to stream: StreamID, _ resources: inout TorrentResources) {
        let extensions: Bencode = Bencode([
            "ut_metadata": Bencode(TorrentPeer.Extension.metadata.rawValue),
            "ut_pex": Bencode(isPrivate ? 0 : TorrentPeer.Extension.peerExchange.rawValue),
        ])
        let message: Bencode = Bencode([
            "m": extensions, "metadata_size": download.map { Bencode($0.metainfo.info.count) },
            "p": resources.port.map { Bencode($0) }, "reqq": Bencode(TorrentPeer.maxQueuedRequests / 2),
            "v": Bencode("Starling"),
        ])
        resources.send(.extended(id: TorrentPeer.Extension.handshake.rawValue, message.encoded[...]), to: stream)
    }
}
