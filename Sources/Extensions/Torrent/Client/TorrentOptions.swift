/// The port and the limits of a `TorrentClient`. Unless stated otherwise, a limit covers all torrents together.
package struct TorrentOptions: Hashable, Sendable {
    /// The TCP port; 0 for any free one, and nil to accept no connections.
    package var port: UInt16?
    package var maxTorrents: Int = 50_000
    /// The limit on TCP connections. Dialing stops at three quarters of it.
    package var maxConnections: Int = 200
    package var maxPeersPerTorrent: Int = 50
    /// The limit for one public IPv4 address or IPv6 /48. Dialing stops at half of it.
    package var maxConnectionsPerAddress: Int = 16
    package var maxPendingDials: Int = 16
    /// The concurrent jobs that hash existing files.
    package var maxChecks: Int = 2
    /// The concurrent HTTP requests to mirrors.
    package var maxFetches: Int = 384
    /// The memory for requested and unwritten blocks, and for metadata.
    package var maxBufferedBytes: Int = 128 << 20
    /// The peers of each torrent that are unchoked while upload is scarce, including the optimistic one.
    package var uploadSlots: Int = 4

    package init(port: UInt16? = 0) { self.port = port }
}
