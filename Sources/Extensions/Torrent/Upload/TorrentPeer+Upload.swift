import DequeModule
import StarlingDevP2P

// Queues and serves a peer's requests.
extension TorrentPeer {
    private static let maxQueuedMetadata: Int = 64
    private static let blocksPerRead: Int = 4

    /// Queues a request. Returns false if no client would send it.
    mutating func enqueue(_ range: BlockRange, of download: PieceDownload?, _ resources: inout TorrentResources) -> Bool
    {
        guard let download, download.verified[range.piece], (1...BlockRange.maxLength).contains(range.length),
            range.offset + range.length <= download.metainfo.length(ofPiece: range.piece),
            requestedBlocks.count < Self.maxQueuedRequests
        else { return false }
        // A request may have crossed the choke on the wire.
        guard !isChoked else { return true }
        requestedBlocks.append(range)
        resources.uploads.add(stream)
        return true
    }

    mutating func enqueue(metadataBlock block: Int, of metainfo: Metainfo?, _ resources: inout TorrentResources) {
        guard let metadataID else { return }
        guard let metainfo, block <= (metainfo.info.count - 1) / BlockRange.maxLength,
            requestedMetadata.count < Self.maxQueuedMetadata
        else { return resources.send(MetadataDownload.message(.reject, block: block, id: metadataID), to: stream) }
        requestedMetadata.append(block)
        resources.uploads.add(stream)
    }

    /// Takes the peer's turn in the upload queue. Returns false if it must wait for a grant.
    mutating func serve(_ download: PieceDownload, _ resources: inout TorrentResources) -> Bool {
        if let block = requestedMetadata.first, let metadataID {
            let bytes: [UInt8] = MetadataDownload.message(
                .data, block: block, id: metadataID, of: download.metainfo.info
            ).encoded
            guard bytes.count <= resources.uploads.credit else { return requestGrant(bytes.count, &resources) }
            requestedMetadata.removeFirst()
            resources.uploads.spend(bytes.count, endsPiece: true, now: resources.now)
            resources.send(bytes, to: stream)
            return true
        }
        guard let piece = requestedBlocks.first?.piece else {
            resources.uploads.removeFirst()
            return true
        }
        var (batch, cost, wanted): ([BlockRange], Int, Int) = ([], 0, 0)
        for range in requestedBlocks.prefix(Self.blocksPerRead).prefix(while: { $0.piece == piece }) {
            wanted += UploadQueue.cost(of: range.length)
            if wanted <= resources.uploads.credit { (batch, cost) = (batch + [range], wanted) }
        }
        guard !batch.isEmpty else { return requestGrant(wanted, &resources) }
        requestedBlocks.removeFirst(batch.count)
        (lastServed, hasBeenServed) = (resources.now, true)
        if isInteresting, isChoking { deficit += UInt64(cost) }
        resources.uploads.spend(cost, endsPiece: requestedBlocks.first?.piece != piece, now: resources.now)
        read(batch, from: download, &resources)
        return true
    }

    private func requestGrant(_ bytes: Int, _ resources: inout TorrentResources) -> Bool {
        if let effect = resources.uploads.request(upTo: bytes) { resources.context.effects.append(effect) }
        return false
    }

    private func read(_ batch: [BlockRange], from download: PieceDownload, _ resources: inout TorrentResources) {
        resources.runOnDisk("torrent read", within: .read) {
            [stream, storage = download.storage] () throws(DiskFailure) in
            var messages: [UInt8] = []
            for range in batch {
                let bytes = try storage.read(storage.metainfo.range(of: range))
                messages += PeerWireMessage.block(piece: range.piece, offset: range.offset, bytes[...]).encoded
            }
            return .read(stream, messages: messages, contentBytes: batch.reduce(0) { $0 + $1.length })
        }
    }
}
