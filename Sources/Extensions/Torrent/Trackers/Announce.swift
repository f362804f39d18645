import StarlingBencode
import StarlingPrimitives

/// A request to a tracker, with its encodings for HTTP (BEP 3) and UDP (BEP 15).
struct Announce: Sendable {
    /// The raw values are the event numbers of BEP 15.
    enum Event: UInt32 {
        case periodic
        case completed
        case started
        case stopped
    }

    let infoHash: Hash20
    let peerID: Hash20
    let port: UInt16
    let uploaded: UInt64
    let downloaded: UInt64
    let left: UInt64
    var event: Event = .periodic

    func url(at tracker: SourceURL) -> String {
        let parameters = [
            "info_hash=\(PercentEncoding.encode(infoHash.bytes))", "peer_id=\(PercentEncoding.encode(peerID.bytes))",
            "port=\(port)", "uploaded=\(uploaded)", "downloaded=\(downloaded)", "left=\(left)", "compact=1",
        ]
        let query = parameters.joined(separator: "&") + (event == .periodic ? "" : "&event=\(event)")
        return tracker.text + (tracker.text.contains("?") ? "&" : "?") + query
    }

    /// The fields after the transaction ID, with the URL's path and query as options (BEP 41).
    func datagramBody(for tracker: SourceURL, key: UInt32) -> [UInt8] {
        let senderAddress: UInt32 = 0
        let defaultPeerCount = UInt32.max
        var bytes = infoHash.bytes + peerID.bytes
        bytes += [downloaded, left, uploaded].flatMap(\.wireBytes)
        bytes += [event.rawValue, senderAddress, key, defaultPeerCount].flatMap(\.wireBytes)
        bytes += port.wireBytes
        for start in stride(from: 0, to: tracker.resource.count, by: 255) {
            let part = tracker.resource[start...].prefix(255)
            bytes += [2, UInt8(part.count)]
            bytes += part
        }
        return bytes
    }
}

/// The result of an announce.
enum AnnounceResult: Sendable {
    /// The intervals are in seconds. `source` is the tracker's address, which decides whether it may name local peers.
    case peers([Endpoint], interval: Int64, minInterval: Int64, source: IPAddress)
    case failure(String)

    /// Parses an HTTP tracker's response, with compact or dictionary peer lists (BEP 7, 23).
    init(body: [UInt8], from source: IPAddress) {
        // Some trackers append a line break.
        var reader = BencodeReader(body[...])
        let response = try? reader.read()
        guard let response, response["failure reason"] == nil, let interval = response["interval"]?.integer else {
            self = .failure(response?["failure reason"]?.text.map(quoted) ?? "invalid response")
            return
        }
        let listed: [Endpoint] = (response["peers"]?.list ?? []).compactMap { peer in
            guard let ip = peer["ip"]?.text.flatMap({ IPAddress($0) }), let port = peer["port"]?.integer else {
                return nil
            }
            return UInt16(exactly: port).map { Endpoint(ip: ip, port: $0) }
        }
        self = .peers(
            listed + PeerExchange.endpoints(v4: response["peers"], v6: response["peers6"]), interval: interval,
            minInterval: response["min interval"]?.integer ?? 0, source: source)
    }
}
