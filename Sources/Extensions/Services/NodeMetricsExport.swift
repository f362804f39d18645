public import CoreMetrics
public import ServiceLifecycle
public import StarlingEthRPC
import StarlingMonitoring

/// Exports a node's metrics to swift-metrics, with the same names and labels as `GET /metrics`.
///
/// A histogram is exported as counters, as in the Prometheus text format: `…_bucket` with the dimension `le`, `…_sum`
/// and `…_count`.
public struct NodeMetricsExport: Service {
    private let node: RunningNode
    private let interval: Duration
    private let factory: any MetricsFactory

    /// - Parameters:
    ///   - interval: the polling interval.
    ///   - factory: the metrics backend; by default, the one passed to `MetricsSystem.bootstrap`.
    public init(
        _ node: RunningNode, every interval: Duration = .seconds(10),
        to factory: any MetricsFactory = MetricsSystem.factory
    ) {
        (self.node, self.interval, self.factory) = (node, interval, factory)
    }

    /// Polls the node until the service group shuts down, or the task is cancelled.
    public func run() async {
        let reader = MetricsReader(node)
        var instruments = Instruments(factory: factory)
        while !Task.isCancelled, !Task.isShuttingDownGracefully {
            if let families = await reader.read() { instruments.update(families) }
            let interval = interval
            try? await cancelWhenGracefulShutdown { try await Task.sleep(for: interval) }
        }
        await reader.close()
    }
}

/// The swift-metrics instruments for a node's metrics, one for each combination of name and labels.
private struct Instruments {
    private enum Instrument {
        /// A counter, and the node's value at the last poll.
        case counter(FloatingPointCounter, Double)
        case gauge(Meter)
    }

    let factory: any MetricsFactory
    private var known: [String: Instrument] = [:]

    init(factory: any MetricsFactory) { self.factory = factory }

    mutating func update(_ families: [MetricFamily]) {
        var gone = known
        for family in families {
            for sample in family.samples {
                let (name, number) = (family.name + sample.suffix, Double(sample.value) ?? 0)
                let key = sample.labels.reduce(name) { "\($0) \($1.name)=\($1.value)" }
                gone[key] = nil
                let dimensions = sample.labels.map { ($0.name, $0.value) }
                known[key] =
                    family.kind == .gauge
                    ? set(known[key], number, name, dimensions) : count(known[key], number, name, dimensions)
            }
        }
        for (key, instrument) in gone {
            known[key] = nil
            switch instrument {
            case .counter(let counter, _): counter.destroy()
            case .gauge(let meter): meter.destroy()
            }
        }
    }

    private func set(
        _ instrument: Instrument?, _ number: Double, _ name: String, _ dimensions: [(String, String)]
    ) -> Instrument {
        var meter = Meter?.none
        if case .gauge(let known)? = instrument { meter = known }
        let current = meter ?? Meter(label: name, dimensions: dimensions, factory: factory)
        current.set(number)
        return .gauge(current)
    }

    private func count(
        _ instrument: Instrument?, _ number: Double, _ name: String, _ dimensions: [(String, String)]
    ) -> Instrument {
        guard case .counter(let counter, let last)? = instrument else {
            let counter = FloatingPointCounter(label: name, dimensions: dimensions, factory: factory)
            counter.increment(by: number)
            return .counter(counter, number)
        }
        counter.increment(by: max(0, number - last))
        return .counter(counter, number)
    }
}
