/// The limits and timeouts of a download.
package struct DownloadLimits: Sendable, Hashable {
    /// The number of the last block to download.
    package var lastBlock = UInt64.max
    /// The number of headers per request: 192 as in go-ethereum, which every implementation serves.
    package var headersPerRequest = 192
    /// The number to which a peer's valid headers raise that. A shorter response is continued.
    package var maxHeadersPerRequest: Int = 512
    /// The number of new headers in the first request of a session that doesn't lead.
    package var rivalHeaders: Int = 8
    /// The maximum number of bodies per request.
    package var bodiesPerRequest = 128
    /// The number of bodies in a peer's first request. Good responses increase it.
    package var initialBodiesPerRequest = 16
    /// The number of local headers that the first request covers. A shallower fork needs no further request.
    package var overlap: UInt64 = 32
    /// The number of headers that each further request of the ancestor search compares.
    package var searchPoints: UInt64 = 128
    /// The maximum number of blocks between the local head and the last accepted header.
    package var maxQueuedBlocks = 2_048
    /// The maximum size of headers and bodies in memory, in bytes, including those being imported. Each pending request
    /// may exceed it by one response.
    package var maxQueuedBytes = 64 << 20
    /// The same for each session that doesn't lead.
    package var maxRivalBytes: Int { maxQueuedBytes / 32 }
    /// The minimum of the estimated size of a body, in bytes.
    package var minBodyEstimate = 1_024
    /// `DownloadPolicy.maxCount` for bodies.
    package var maxBodyRequests = 16
    /// The maximum number of blocks per import.
    package var maxImportBlocks = 64
    /// The maximum size of the blocks per import, in bytes.
    package var maxImportBytes = 8 << 20
    /// The timeout of a request for headers.
    package var headersTimeout: Duration = .seconds(5)
    /// How long a peer that claims a better chain leaves the download to other peers' sessions if they import nothing.
    package var rivalDelay: Duration = .milliseconds(1_500)
    /// `DownloadPolicy.patience` for bodies.
    package var bodiesPatience: Duration = .seconds(2)
    /// The timeout of a request for bodies.
    package var bodiesTimeout: Duration = .seconds(8)
    /// How long gossip may take to deliver an announced block before it is requested.
    package var announceGrace: Duration = .seconds(2)
    /// The same for a block that only the downloader would request. go-ethereum's fetcher of announced blocks waits as
    /// long (arriveTimeout).
    package var hashGrace: Duration = .milliseconds(500)
    /// A peer whose head is this many blocks ahead is asked at once. Progress is reported from this many valid blocks
    /// on.
    package var graceGap: UInt64 = 8
    /// How many blocks shorter than the local chain a peer's branch may be to be fetched, if the peer sends no total
    /// difficulty.
    package var behindSlack: UInt64 = 128
    /// The back-off after a peer's failure. It doubles with each consecutive failure, up to `maxBackOff`.
    package var backOff: Duration = .seconds(5)
    /// The maximum of `backOff`.
    package var maxBackOff: Duration = .seconds(300)

    /// The interval at which peers that claim no better chain are probed for one, once the local head has been
    /// unchanged for this long. Peers that don't announce blocks are probed unless they are far behind. The others are
    /// probed only after peers with better claims have failed to deliver, because their own claims may be outdated: a
    /// peer announces each block to some peers only, so this node may receive only false claims.
    package var probeInterval: Duration = .seconds(2)
    /// The number of local headers that a probe covers. It is small, because most probes find nothing.
    package var probeOverlap: UInt64 = 2

    /// Returns the limits with the timeouts multiplied by `NodeConfiguration.timeoutScale`.
    package func scaled(by factor: Int) -> DownloadLimits {
        var limits: DownloadLimits = self
        let waits: [WritableKeyPath<Self, Duration>] = [
            \.headersTimeout, \.rivalDelay, \.bodiesTimeout, \.bodiesPatience, \.announceGrace, \.probeInterval,
        ]
        for wait in waits { limits[keyPath: wait] *= factor }
        return limits
    }

    /// The defaults.
    package static let standard = DownloadLimits()
}
