import StarlingPrimitives
import StarlingRLP
package import StarlingSansIO

/// The operator's bans. Like automatic ones, they never apply to static and trusted nodes.
package struct ManualBans: Sendable {
    static let capacity: Int = 1_024

    /// `distantFuture` for a permanent ban.
    var expiries: [BanTarget: Instant] = [:]

    /// The bans that haven't expired, ordered by expiry.
    package func active(now: Instant) -> [(target: BanTarget, until: Instant)] {
        expiries.filter { $0.value > now }.map { ($0.value, "\($0.key)", $0.key) }
            .sorted { ($0.0, $0.1) < ($1.0, $1.1) }.map { ($0.2, $0.0) }
    }

    func matches(_ id: NodeID?, at ip: IPAddress, now: Instant) -> Bool {
        expiries.contains { $0.value > now && $0.key.matches(id, at: ip) }
    }

    func records(now: Instant) -> [PeerRecord] {
        active(now: now).map { target, until in .make(.manualBan, Array("\(target)".utf8)) { $0.write(until.recorded) }
        }
    }

    mutating func restore(_ record: PeerRecord) throws(PeerRecordError) {
        guard let target = BanTarget(String(decoding: record.key.dropFirst(), as: UTF8.self)) else { throw .unknownKey }
        expiries[target] = try record.read { (list) throws(RLPError) in try list.instant() }
    }
}
