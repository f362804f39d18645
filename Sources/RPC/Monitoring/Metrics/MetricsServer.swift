package import Logging
import NIOHTTP1
package import StarlingHTTP
package import StarlingJSONRPC

/// Serves the metrics and the health check on a separate port, which can be exposed without exposing JSON-RPC.
///
/// Any `Host` header is accepted, because containers reach each other by names that the node doesn't know. With DNS
/// rebinding, a website could read no more than `MonitoringRoutes` reveals.
package struct MetricsServer: Sendable {
    /// The URL of the metrics.
    package let url: String
    private let listener: HTTPListener
    private let threads: CallThreads

    /// - Parameters:
    ///   - host: the address to listen on.
    ///   - port: the TCP port to listen on; 0 for any free one.
    ///   - onPause: called when the process has no file descriptors left, so that no connection is accepted for a
    ///     while.
    package static func open(
        _ node: any NodeAccess, host: String, port: Int, logger: Logger, onPause: @escaping @Sendable () -> Void = {}
    ) async throws(RPCServerError) -> MetricsServer {
        var options = RPCOptions()
        options.maxConnections = min(options.maxConnections, 64)
        let threads = CallThreads(options.work.monitoring, maxWaitingBytes: options.work.maxWaitingBytes)
        let routes = MonitoringRoutes(node: node, threads: threads, now: HTTPService.systemTime, hasMetrics: true)
        let hosts = HostCheck(["*"])
        let service = HTTPService(
            maxBodyBytes: 0, now: HTTPService.systemTime,
            plan: { request in
                hosts.refusal(of: request).map(HTTPPlan.respond) ?? routes.plan(for: request)
                    ?? .respond(HTTPResponse(.notFound, text: "not found; try /metrics or /health\n"))
            })
        do {
            let listener = try await HTTPListener.open(
                host: host, port: port, service, options.httpLimits, logger, onPause: onPause, onFull: {})
            let url = HTTPListener.url(host: host, port: listener.port) + "/metrics"
            return MetricsServer(url: url, listener: listener, threads: threads)
        } catch {
            throw RPCServerError(error, host: host, port: port)
        }
    }

    /// Stops listening, and responds to the requests that have already arrived.
    package func close() async {
        await listener.close()
        await threads.stop()
    }
}
