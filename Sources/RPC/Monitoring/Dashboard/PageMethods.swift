import StarlingFiles
package import StarlingJSONRPC
import StarlingRuntime

extension RPCMethod {
    /// The methods that exist only for the dashboard.
    package static let page: [RPCMethod] = [
        RPCMethod(
            "starling_history", ["count?"],
            "Returns the last hour of samples, taken every ten seconds, oldest first. `transactions`, "
                + "`sent` and `received` (bytes) are totals since startup; `disk` and `free` are in bytes."
        ) { (context, arguments) async throws(RPCError) in
            let count = try arguments.optionalCount(0) ?? .max
            return .array(context.history.newest(Int(clamping: count)).map { .sample($0) })
        }
    ]
}

extension JSON {
    fileprivate static func sample(_ sample: NodeHistory.Sample) -> JSON {
        var members = [
            Member("timeMs", .milliseconds(sample.time)), Member("head", .number("\(sample.head)")),
            Member("peers", .number("\(sample.peers)")), Member("pending", .number("\(sample.pending)")),
            Member("queued", .number("\(sample.queued)")), Member("transactions", .number("\(sample.transactions)")),
            Member("sent", .number("\(sample.traffic.bytesSent)")),
            Member("received", .number("\(sample.traffic.bytesReceived)")),
        ]
        if let disk = sample.disk {
            members.append("disk", .number("\(disk.bytes)"))
            members.append("free", .number("\(disk.freeBytes)"))
        }
        return .object(members)
    }
}
