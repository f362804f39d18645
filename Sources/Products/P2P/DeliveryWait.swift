import StarlingDevP2P
import StarlingMessaging
import StarlingNodeCore
import StarlingRuntime

/// The wait for accepted messages, before a node stops or leaves a topic.
struct DeliveryWait: Sendable {
    /// The least time that peers get, and the interval at which the node decides whether to keep waiting.
    private static let interval: Duration = .seconds(5)

    let timeout: Duration

    /// Refuses further messages, and waits until the peers have received the earlier ones: those of a topic, or all if it is nil.
    func run(on topic: Topic?, of node: P2PNode) async {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask {
                var isConfirmed = true
                do throws(MessageError) {
                    _ = try await node.perform(topic.map { .topic(.endPublishing($0)) } ?? .drain)
                } catch {
                    isConfirmed = error != .disconnected
                }
                _ = try? await node.perform(.topic(.flush(topic, timeout: timeout + Self.interval)))
                return isConfirmed
            }
            group.addTask {
                await sleepWhileLinksMayBeSlow(of: node)
                return false
            }
            if await group.next() == false { node.log.undelivered() }
            group.cancelAll()
        }
    }

    private func sleepWhileLinksMayBeSlow(of node: P2PNode) async {
        let end = ContinuousClock.now + timeout
        for round in 0... {
            try? await Task.sleep(until: min(end, .now + Self.interval))
            guard !Task.isCancelled, .now < end, let left = try? await node.service.read(Self.longestDelivery),
                left > .seconds(1)
            else { return }
            if round == 0 { node.log.delivering(within: min(left, end - .now)) }
        }
    }

    /// How much longer the messages to the awaited peers may be on their way.
    private static func longestDelivery(_ core: NodeCore) -> Duration {
        let arrivals = core.uploadStatus.latestArrivals
        let latest = core.host(CapabilityHost<MessageProtocol>.self)?.capability.awaitedPeers.compactMap {
            arrivals[$0]
        }.max()
        return latest.map { $0 - NodeClock().now } ?? .zero
    }
}
