import StarlingDiscovery
package import StarlingEthNode
package import StarlingNodeCore
import StarlingPrimitives
package import StarlingRuntime
package import StarlingSansIO
package import StarlingStorage

/// Periodically checks whether a node has stalled, and returns a warning for each cause, repeated every five minutes.
package struct StandstillWatch: Sendable {
    private static let interval = Duration.seconds(5)

    private var diagnosis = Standstill()
    /// The chain on disk, and its configuration, which has the consensus rules.
    private var rules: (store: ChainStore, configuration: EthConfiguration)?
    /// The signers after the block with this hash.
    private var signers: (head: Hash32, value: Standstill.Signers)?

    /// Creates a watch without earlier observations.
    package init() {}

    /// Creates a watch for a simulated node, which has no service.
    package init(store: ChainStore, configuration: EthConfiguration) { rules = (store, configuration) }

    /// The warnings of a running node, until it stops or the reading task is cancelled. The stream keeps the newest
    /// 64 warnings for a slow reader.
    package static func warnings(of service: NodeService) -> AsyncStream<String> {
        let (stream, continuation) = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingNewest(64))
        let checking = Task {
            var watch = StandstillWatch()
            let clock = NodeClock()
            while !Task.isCancelled, let warnings = try? await watch.look(at: service, now: clock.now) {
                for warning in warnings { continuation.yield(warning) }
                try? await Task.sleep(for: Self.interval)
            }
            continuation.finish()
        }
        continuation.onTermination = { _ in checking.cancel() }
        return stream
    }

    /// The warnings that are due now; none if the node has no chain.
    ///
    /// If the head has changed, this reads the signers from disk on the caller's thread.
    ///
    /// - Parameter now: the time on a monotonic clock.
    /// - Throws: `notRunning` before `start` and after `stop`.
    package mutating func look(at service: NodeService, now: Instant) async throws(NodeServiceError) -> [String] {
        let node = try await service.snapshot
        guard node.sockets.listening != nil else { throw .notRunning }
        if rules == nil, node.chain != nil { rules = try await service.chain { ($0.chainStore, $0.configuration) } }
        return warnings(node, service.configuration, now: now)
    }

    /// Returns the warnings that are due for a snapshot.
    package mutating func warnings(
        _ node: NodeSnapshot, _ configuration: NodeServiceConfiguration, now: Instant
    ) -> [String] {
        guard let chain = node.chain else { return [] }
        var facts = Standstill.Facts(node, chain, configuration.node)
        facts.localCauses = node.sockets.localCauses
        facts.onlyDiscovery = configuration.onlyDiscovery
        // Behind a proxy the address is hidden on purpose, and port mapping has warnings of its own.
        if configuration.proxy != nil || configuration.portMapping != nil { facts.addresses.own = nil }
        let head = chain.status.head
        if signers?.head != head.hash {
            signers = rules.flatMap { store, configuration in
                Standstill.Signers(after: head, store, rules: configuration.rules, sealer: facts.sealer).map {
                    (head.hash, $0)
                }
            }
        }
        facts.signers = signers?.value
        return diagnosis.warnings(facts, now: now)
    }
}

extension NodeServiceConfiguration {
    /// The discovery version, if only one is enabled.
    fileprivate var onlyDiscovery: String? {
        let versions = node.discoveryEnabled ? node.discovery.all : []
        return versions.count == 1 ? versions.first.map { "discv\($0.rawValue)" } : nil
    }
}
