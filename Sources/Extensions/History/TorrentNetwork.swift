package import StarlingBencode
package import StarlingBitTorrent
package import StarlingDHT
package import StarlingPrimitives
package import StarlingTorrent

/// The real network.
package struct TorrentNetwork: ContentNetwork {
    private let node: TorrentNode

    package init(_ node: TorrentNode) { self.node = node }

    package func seed(_ metainfo: Metainfo, from directory: String) async throws {
        try await node.seed(metainfo, from: directory)
    }

    package func download(
        _ infoHash: Hash20, into directory: String, peers: [Endpoint],
        progress: @escaping @Sendable (UInt64, UInt64) -> Void
    ) async throws -> Metainfo {
        let link = MagnetLink(infoHash: infoHash, peers: peers)
        // The directory belongs to this torrent, so a file that differs is a damaged copy.
        return try await node.download(link, to: directory, options: DownloadOptions(overwrites: true)) {
            // Received bytes count too, because one piece can take long on a slow link.
            progress(min($0.totalBytes, max($0.verifiedBytes, $0.downloadedBytes)), $0.totalBytes)
        }
    }

    package func remove(_ infoHash: Hash20) async { await node.remove(infoHash) }

    package func peerCount(of infoHash: Hash20) -> Int? { node.status(of: infoHash)?.peerCount }

    package func announce(_ key: Hash20, port: UInt16) async {
        _ = try? await node.provide(key, port: port)
        await node.withdraw(key)
    }

    package func providers(of infoHash: Hash20) async -> [Endpoint] {
        (try? await node.findProviders(infoHash)) ?? []
    }

    package func publish(_ value: SignedValue) async throws { try await node.put(value, republishing: true) }

    package func resolve(_ publicKey: Hash32) async throws -> SignedValue? { try await node.get(publicKey: publicKey) }
}
