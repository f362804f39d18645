import StarlingBencode
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The state of peer exchange (BEP 11) with one peer.
struct PeerExchange: Sendable {
    private static let interval: Duration = .seconds(60)
    private static let maxAddresses: Int = 50

    private var announced: [Endpoint] = []
    private var nextSend: Instant = Instant(nanoseconds: 0)
    private var nextReceive: Instant = Instant(nanoseconds: 0)

    /// Returns the changes since the last message, if there are any and one is due.
    mutating func message(listing peers: [Endpoint], to receiver: Endpoint, now: Instant) -> Bencode? {
        guard now >= nextSend else { return nil }
        let current: [Endpoint] = peers.filter { $0 != receiver && RelayRules.mayRelay($0.ip, from: receiver.ip) }
            .prefix(Self.maxAddresses).map(\.self)
        let added: [Endpoint] = current.filter { !announced.contains($0) }
        let dropped: [Endpoint] = announced.filter { !current.contains($0) }
        guard !added.isEmpty || !dropped.isEmpty else { return nil }
        (announced, nextSend) = (current, now + Self.interval)
        func list(_ peers: [Endpoint], isV4: Bool) -> Bencode {
            .bytes(peers.filter { $0.ip.isV4 == isV4 }.flatMap(\.compact))
        }
        // libtorrent ignores addresses without flags.
        func flags(isV4: Bool) -> Bencode { .bytes(added.filter { $0.ip.isV4 == isV4 }.map { _ in 0 }) }
        return Bencode([
            "added": list(added, isV4: true), "added.f": flags(isV4: true), "dropped": list(dropped, isV4: true),
            "added6": list(added, isV4: false), "added6.f": flags(isV4: false), "dropped6": list(dropped, isV4: false),
        ])
    }

    /// Returns the addresses that may be dialed; none if the peer sends messages too often.
    mutating func receive(_ message: Bencode, from sender: IPAddress, now: Instant) -> [Endpoint] {
        guard now >= nextReceive else { return [] }
        nextReceive = now + Self.interval / 2
        return Self.endpoints(v4: message["added"], v6: message["added6"])
            .filter { RelayRules.mayName($0.ip, port: $0.port, from: sender) }
    }

    /// Parses compact IPv4 and IPv6 peer lists, up to `maxAddresses` entries of each.
    static func endpoints(v4: Bencode?, v6: Bencode?) -> [Endpoint] {
        [(v4?.bytes ?? [], 6), (v6?.bytes ?? [], 18)].flatMap { (bytes: [UInt8], size: Int) in
            (0..<min(bytes.count / size, maxAddresses)).compactMap {
                Endpoint(compact: bytes[$0 * size..<($0 + 1) * size])
            }
        }
    }
}
