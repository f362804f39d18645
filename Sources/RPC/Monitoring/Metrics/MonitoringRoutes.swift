import NIOHTTP1
import StarlingEthNode
import StarlingFiles
package import StarlingHTTP
package import StarlingJSONRPC
package import StarlingSansIO

/// The HTTP routes for monitoring: `/metrics` and `/health`.
///
/// They are read-only, and must reveal no peer's address, account or key. Metric labels come from fixed lists;
/// `/health` also has the reasons for a failure as text, and the node's own external address.
package struct MonitoringRoutes: Sendable {
    let node: any NodeAccess
    /// The worker threads for reading files, which would block an event loop.
    let threads: CallThreads
    /// Unix time.
    let now: @Sendable () -> Instant
    let hasMetrics: Bool

    package init(node: any NodeAccess, threads: CallThreads, now: @escaping @Sendable () -> Instant, hasMetrics: Bool) {
        (self.node, self.threads, self.now, self.hasMetrics) = (node, threads, now, hasMetrics)
    }

    /// Returns how to handle a request; nil if its path isn't a monitoring route.
    package func plan(for request: HTTPRequest) -> HTTPPlan? {
        switch request.path {
        case "/health": .view(request) { await health(request) }
        // The second path is go-ethereum's.
        case "/metrics" where hasMetrics, "/debug/metrics/prometheus" where hasMetrics:
            .view(request) {
                guard let text = await metrics()?.text else { return Self.notRunning }
                return HTTPResponse(.ok, text: text, type: ExpositionText.contentType)
            }
        default: nil
        }
    }

    /// Nil unless the node is running.
    func metrics() async -> ExpositionText? {
        guard let node = try? await node.snapshot(), let chain = node.chain else { return nil }
        let (process, disk) = await usage()
        let metrics = NodeMetrics(
            profile: self.node.profile, node: node, chain: chain, clients: self.node.clients, process: process,
            disk: disk, now: now())
        return metrics.exposition
    }

    private func usage() async -> (ProcessUsage, DiskUsage?) {
        let folder = node.profile.databaseFolder
        let usage = try? await threads.run(for: Caller()) { (_) throws(RPCError) in
            (ProcessUsage.now(), folder.flatMap { DiskUsage(folder: $0) })
        }
        return usage ?? (ProcessUsage(), nil)
    }

    /// Responds with status 200 if the node is healthy, and otherwise with 503 and the reasons.
    private func health(_ request: HTTPRequest) async -> HTTPResponse {
        guard let node = try? await node.snapshot(), let chain = node.chain else { return Self.notRunning }
        var health = HealthCheck(node, chain, of: self.node, now: now())
        do throws(HealthCheck.InvalidQuery) {
            try health.thresholds.apply(request.parameters)
        } catch {
            return HTTPResponse(.badRequest, text: error.text + "\n")
        }
        return HTTPResponse(
            health.reasons.isEmpty ? .ok : .serviceUnavailable, json: health.json(self.node.profile).encoded
        )
        .adding(["Cache-Control": "no-store"])
    }

    package static var notRunning: HTTPResponse {
        HTTPResponse(.serviceUnavailable, text: "the node isn't running\n")
    }
}
