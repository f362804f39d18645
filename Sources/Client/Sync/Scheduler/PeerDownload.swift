import StarlingDevP2P
import StarlingSansIO

/// What one peer is asked for, how fast it delivers, and why it is paused.
package struct PeerDownload: Hashable, Sendable {
    /// `DownloadKind.name`.
    package let kind: String
    package var pendingCount: Int = 0
    /// The rate of valid data. It decays while the peer owes a response.
    package var bytesPerSecond: Double = 0
    /// Why it isn't asked now: a `DownloadFailure`, or "late response"; nil if it may be asked.
    package var pause: String?
}

extension DownloadScheduler {
    /// How long after its last request a kind is still listed.
    private static let listedTime: Duration = .seconds(10)

    /// The kinds of data that a peer was asked for recently, or is paused for.
    func downloads(of peer: Peer, now: Instant) -> [PeerDownload] {
        guard let record = peers[peer.connection] else { return [] }
        var downloads: [PeerDownload] = []
        for kind in DownloadKind.allCases {
            let performance = record[kind]
            let isPaused = performance.isPaused(now: now)
            guard performance.pendingCount > 0 || isPaused || performance.askedAt + Self.listedTime > now else {
                continue
            }
            let index = downloads.firstIndex { $0.kind == kind.name } ?? downloads.count
            if index == downloads.count { downloads.append(PeerDownload(kind: kind.name)) }
            downloads[index].pendingCount += performance.pendingCount
            downloads[index].bytesPerSecond += performance.rate(now: now)
            let isLate = pending.contains { request in
                request.kind == kind && request.peer == peer
                    && pending.contains { $0.isCopy && $0.id > request.id && $0.overlaps(request) }
            }
            if isPaused {
                downloads[index].pause = performance.pause?.reason.rawValue
            } else if isLate, offer(kind, of: peer.connection) == nil {
                downloads[index].pause = "late response"
            }
        }
        return downloads
    }

    /// Whether any peer shares `snap`.
    var hasStatePeers: Bool { peers.values.contains { $0.snap != nil } }

    /// Whether a peer shares `snap`, and doesn't keep failing to serve a state.
    func mayServeState(_ connection: ConnectionID) -> Bool {
        guard let record = peers[connection], let peer = record.snap else { return false }
        return !record[.state].isFailing(timeoutScale: peer.scaled)
    }

    /// The oldest block offered by a peer that has announced `block`, or by any peer if none has; nil without peers.
    func oldestOffered(reaching block: UInt64) -> UInt64? {
        // A plain loop, because this runs after each new block.
        var oldest: UInt64?
        var oldestReaching: UInt64?
        for index in peers.values.indices where peers.values[index].eth != nil {
            let earliest = peers.values[index].earliest
            oldest = min(oldest ?? .max, earliest)
            if peers.values[index].latest ?? .max >= block { oldestReaching = min(oldestReaching ?? .max, earliest) }
        }
        return oldestReaching ?? oldest
    }
}
