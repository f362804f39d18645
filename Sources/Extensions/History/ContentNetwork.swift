package import StarlingBencode
package import StarlingDHT
package import StarlingPrimitives
package import StarlingTorrent

/// The BitTorrent and DHT operations that history needs.
package protocol ContentNetwork: Sendable {
    /// Shares a complete torrent until `remove`.
    func seed(_ metainfo: Metainfo, from directory: String) async throws

    /// Downloads a torrent, and shares it until `remove`. It waits for peers until the task is cancelled.
    ///
    /// - Parameters:
    ///   - peers: dialed at once, before the DHT has been searched.
    ///   - progress: gets the number of bytes that have arrived, and the size of the content once that is known (otherwise 0).
    func download(
        _ infoHash: Hash20, into directory: String, peers: [Endpoint],
        progress: @escaping @Sendable (_ bytes: UInt64, _ total: UInt64) -> Void
    ) async throws -> Metainfo

    func remove(_ infoHash: Hash20) async

    /// Returns the number of a complete torrent's connections; nil if it isn't shared, for example after a read error.
    func peerCount(of infoHash: Hash20) -> Int?

    /// Stores a provider record once, without renewing it.
    func announce(_ key: Hash20, port: UInt16) async

    /// Returns the peers that the DHT lists for a torrent; none if the lookup fails.
    func providers(of infoHash: Hash20) async -> [Endpoint]

    /// Stores a value in the DHT, and republishes it from then on, even if this first attempt throws.
    func publish(_ value: SignedValue) async throws

    /// Returns the newest value of a key whose signature is valid.
    func resolve(_ publicKey: Hash32) async throws -> SignedValue?
}
