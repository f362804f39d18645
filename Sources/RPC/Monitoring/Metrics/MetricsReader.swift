import StarlingHTTP
package import StarlingJSONRPC

/// Reads a node's metrics without HTTP, for exporting them to another metrics backend.
package struct MetricsReader: Sendable {
    private let routes: MonitoringRoutes

    package init(_ node: any NodeAccess) {
        let limits = WorkLimits()
        let threads = CallThreads(limits.monitoring, maxWaitingBytes: limits.maxWaitingBytes)
        routes = MonitoringRoutes(node: node, threads: threads, now: HTTPService.systemTime, hasMetrics: true)
    }

    /// The metrics of `GET /metrics`; nil unless the node is running.
    package func read() async -> [MetricFamily]? { await routes.metrics()?.families }

    /// Stops the reader's worker threads. It must be called after the last `read`.
    package func close() async { await routes.threads.stop() }
}
