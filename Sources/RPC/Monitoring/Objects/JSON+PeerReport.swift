import StarlingDiscovery
import StarlingJSONRPC
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

extension JSON {
    /// An operator's ban in starling_peerBans.
    static func ban(of target: BanTarget, until: Instant) -> JSON {
        let key = if case .node = target { "id" } else { "address" }
        return [
            key: .string("\(target)"), "untilMs": .milliseconds(until), "count": .number("1"), "manual": true,
            "permanent": .bool(until == .distantFuture),
        ]
    }

    /// One element of starling_discoveryTable.
    static func tableEntry(_ entry: TableEntry, distance: Int) -> JSON {
        [
            "id": .string(entry.contact.id.hex), "address": .string("\(entry.contact.udpEndpoint)"),
            "enode": .string("\(entry.contact.enode)"),
            "enr": .optional(entry.contact.record) { .string("\($0)") }, "distance": .number("\(distance)"),
            "live": protocols(entry.liveVersions),
        ]
    }

    /// The result of starling_peerStatus.
    static func peerReport(_ report: PeerReport) -> JSON {
        let status = report.status
        let discovered = JSON.optional(status.candidate) {
            [
                "timeMs": .milliseconds($0.since), "source": .string($0.source.rawValue),
            ]
        }
        let failure = JSON.optional(status.lastFailure) {
            [
                "timeMs": .milliseconds($0.at), "reason": .string("\($0.failure)"),
                "count": .number("\(status.failures)"),
            ]
        }
        return [
            "id": .string(report.id.hex), "connected": .bool(status.isConnected), "summary": .string(status.summary),
            "address": .optional(status.candidate?.endpoint ?? report.tableEntry?.contact.tcpEndpoint) {
                .string("\($0)")
            },
            "discovered": discovered, "live": .optional(report.tableEntry?.liveVersions, protocols),
            "lastDialMs": .optional(status.lastDial, milliseconds), "lastFailure": failure,
            "score": .number("\(status.score)"), "nextDialMs": .optional(status.nextDial, milliseconds),
            "events": .array(report.events.suffix(16).map(decision)),
        ]
    }

    private static func protocols(_ versions: DiscoveryVersions) -> JSON {
        .array((versions.contains(.v4) ? ["discv4"] : []) + (versions.contains(.v5) ? ["discv5"] : []))
    }
}
