import NodeRecord
import Primitives
import SansIO
import StarlingBencode
import StarlingSockets

/// Announces a torrent to HTTP trackers (BEP 3), and reads their peer lists (BEP 7, 23).
struct TrackerList: Sendable {
    private struct Tracker: Sendable {
        let url: String
        var nextAnnounce: Instant = Instant(nanoseconds: 0)
        var pending: (ticket: UInt64, isComplete: Bool)?
        /// What the last successful announce has said; nil before it.
        var knowsComplete: Bool?
        var failures: Int = 0
        var problem: String?
    }

    private var trackers: [Tracker]

    init(urls: [String]) { trackers = urls.map { Tracker(url: $0) } }

    var nextAnnounce: Instant? { trackers.lazy.filter { $0.pending == nil }.map(\.nextAnnounce).min() }

    var problems: [String] {
        trackers.compactMap { tracker in tracker.problem.map { "tracker \(quoted(tracker.url)): \($0)" } }
    }

    /// Sends the announces that are due.
    mutating func advance(_ status: TorrentStatus, _ resources: inout TorrentResources) {
        let isComplete: Bool = status.phase == .seeding
        for (index, tracker) in trackers.enumerated() where tracker.pending == nil {
            let hasCompleted: Bool = isComplete && tracker.knowsComplete == false
            guard resources.now >= tracker.nextAnnounce || hasCompleted && tracker.failures == 0,
                resources.admits(.fetch)
            else { continue }
            let event: String? = tracker.knowsComplete == nil ? "started" : hasCompleted ? "completed" : nil
            trackers[index].pending = (Self.announce(to: tracker.url, event: event, status, &resources), isComplete)
        }
    }

    func stop(_ status: TorrentStatus, _ resources: inout TorrentResources) {
        for tracker in trackers where tracker.knowsComplete != nil && resources.hasCapacity(.fetch) {
            _ = Self.announce(to: tracker.url, event: "stopped", status, &resources)
        }
    }

    /// Returns the peers of a response; nil if the ticket isn't a tracker's.
    mutating func fetched(
        _ ticket: UInt64, _ result: Result<[UInt8], FetchFailure>, _ resources: inout TorrentResources
    ) -> [Endpoint]? {
        guard let index = trackers.firstIndex(where: { $0.pending?.ticket == ticket }) else { return nil }
        var tracker: Tracker = trackers[index]
        defer {
            tracker.pending = nil
            trackers[index] = tracker
        }
        let response: Bencode? = try? BencodeReader.parse(result.get()[...])
        guard let response, response["failure reason"] == nil, let interval = response["interval"]?.integer else {
            tracker.problem = response?["failure reason"]?.text.map(quoted) ?? "invalid response"
            if case .failure(let error) = result { tracker.problem = String(error.description.prefix(200)).visible }
            tracker.failures += 1
            tracker.nextAnnounce = resources.now + .seconds(5 << min(8, tracker.failures))
            resources.metrics.failedFetches += 1
            return []
        }
        (tracker.knowsComplete, tracker.failures, tracker.problem) = (tracker.pending?.isComplete, 0, nil)
        tracker.nextAnnounce = resources.now + .seconds(max(10, min(interval, 86_400)))
        let listed: [Endpoint] = (response["peers"]?.list ?? []).compactMap { peer in
            guard let ip = peer["ip"]?.text.flatMap({ IPAddress($0) }), let port = peer["port"]?.integer else {
                return nil
            }
            return UInt16(exactly: port).map { Endpoint(ip: ip, port: $0) }
        }
        let host: IPAddress = Self.address(of: tracker.url)
        return (listed + PeerExchange.endpoints(v4: response["peers"], v6: response["peers6"]))
            .filter { RelayRules.mayName($0.ip, port: $0.port, from: host) }
    }

    private static func announce(
        to url: String, event: String?, _ status: TorrentStatus, _ resources: inout TorrentResources
    ) -> UInt64 {
        // Without the metadata the size is unknown, and 0 would mean a seed.
        let left: UInt64 = status.phase == .metadata ? 16_384 : status.totalBytes - status.verifiedBytes
        let parameters: [String] = [
            "info_hash=\(PercentEncoding.encode(resources.current.infoHash.bytes))",
            "peer_id=\(PercentEncoding.encode(resources.peerID.bytes))", "port=\(resources.port ?? 0)",
            "uploaded=\(status.uploadedBytes)", "downloaded=\(status.downloadedBytes)", "left=\(left)", "compact=1",
        ]
        let query: String = parameters.joined(separator: "&") + (event.map { "&event=\($0)" } ?? "")
        return resources.fetch(FetchRequest(url: url + (url.contains("?") ? "&" : "?") + query, maxBytes: 65_536))
    }

    /// The tracker's address, which decides whether it may name local peers. A host name counts as public.
    private static func address(of url: String) -> IPAddress {
        let host: String = url.split { $0 == "/" || $0 == "?" }.dropFirst().first.map(String.init) ?? ""
        if host.split(separator: ":").first == "localhost" { return .loopback }
        return (Endpoint(host) ?? Endpoint(host + ":80"))?.ip ?? .unspecified
    }
}
