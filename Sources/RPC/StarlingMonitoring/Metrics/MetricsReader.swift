import StarlingHTTP
package import StarlingJSONRPC

/// Reads what a node counts, for programs that pass it on.
package struct MetricsReader: Sendable {
    private let routes: MonitoringRoutes

    package init(_ node: any NodeAccess) {
        let limits = WorkLimits()
        let threads = CallThreads(limits.monitoring, maxWaitingBytes: limits.maxWaitingBytes)
        routes = MonitoringRoutes(node: node, threads: threads, now: HTTPService.systemTime, hasMetrics: true)
    }

    /// The metrics of `GET /metrics`; nil unless the node is running.
    package func read() async -> [MetricFamily]? { await routes.metrics()?.families }

    /// Must be called at the end.
    package func close() async { await routes.threads.stop() }
}
