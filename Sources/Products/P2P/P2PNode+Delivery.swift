import StarlingDevP2P
import StarlingMessaging

// The wait for accepted messages, before the node stops or leaves a topic.
extension P2PNode {
    /// The least time that peers get, and the interval at which the node decides whether to keep waiting.
    private static let deliveryInterval: Duration = .seconds(5)

    /// Waits until the peers have received the messages of a topic. If `topic` is nil, refuses further messages and waits for all.
    func awaitDelivery(on topic: Topic?) async {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask {
                if topic == nil { _ = try? await self.perform(.drain) }
                _ = try? await self.perform(.topic(.flush(topic, timeout: self.drainTimeout + Self.deliveryInterval)))
                return true
            }
            group.addTask {
                await self.sleepWhileLinksMayBeSlow()
                return false
            }
            if await group.next() == false { log.undelivered() }
            group.cancelAll()
        }
    }

    private func sleepWhileLinksMayBeSlow() async {
        let end = ContinuousClock.now + drainTimeout
        for round in 0... {
            try? await Task.sleep(until: min(end, .now + Self.deliveryInterval))
            guard !Task.isCancelled, .now < end, let left = try? await service.read({ $0.longestDelivery }),
                left > .seconds(1)
            else { return }
            if round == 0 { log.delivering(within: min(left, end - .now)) }
        }
    }
}
