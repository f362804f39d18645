import StarlingJSONRPC
import StarlingNAT
import StarlingPrimitives

extension JSON {
    /// The member `reach` of starling_status and of `GET /health`.
    static func reach(_ status: ReachStatus) -> JSON {
        var members = [
            Member("reachable", .optional(status.isReachable) { .bool($0) }), Member("text", .string(status.sentence)),
        ]
        for family in status.families {
            let forwarding = status.forwardings.first { family.family.contains($0.endpoint.ip) }
            members.append(
                family.familyName,
                [
                    "reachable": .optional(family.isReachable) { .bool($0) },
                    "address": .optional(family.endpoint ?? forwarding?.endpoint) { .string($0.description) },
                    "method": .optional(forwarding) { .string($0.method.rawValue) },
                ])
        }
        return .object(members)
    }
}
