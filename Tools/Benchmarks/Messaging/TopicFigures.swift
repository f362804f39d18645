import StarlingP2P
import Synchronization

/// Ten fully connected nodes, one of which publishes as fast as `publish` accepts.
enum TopicFigures {
    private struct Sample: P2PMessage { let bytes: [UInt8] }

    /// The totals of all subscribers, and the time of the last delivery.
    private final class Tally: Sendable {
        let state: Mutex<(received: Int, dropped: Int, last: ContinuousClock.Instant)> = Mutex((0, 0, .now))
    }

    static func measure(size: Int, for duration: Duration) async throws -> [Figure] {
        var nodes: [P2PNode] = []
        var topics: [P2PTopic<Sample>] = []
        for _ in 0..<10 {
            let node = try await P2PNode.start("bench", settings: MessagingBench.settings)
            topics.append(try await node.subscribe(to: "bench", of: Sample.self))
            for other in nodes { try await node.connect(other.enode) }
            nodes.append(node)
        }
        // Lets the subscriptions and the setup traffic finish.
        try await Task.sleep(for: .seconds(2))
        let tally = Tally()
        let subscribers = topics.dropFirst()
        for topic in subscribers {
            Task {
                for await message in topic {
                    tally.state.withLock { $0 = ($0.received + 1, $0.dropped + message.dropped, .now) }
                }
            }
        }
        let sample = Sample(bytes: MessagingBench.noise(size))
        let start = ContinuousClock.now
        var expected = 0
        while .now < start + duration {
            try await topics[0].publish(sample)
            expected += subscribers.count
        }
        var total = tally.state.withLock { $0 }
        while total.received < expected, .now < total.last + .seconds(10) {
            try await Task.sleep(for: .milliseconds(20))
            total = tally.state.withLock { $0 }
        }
        for node in nodes { await node.stop() }
        let rate = Double(total.received) / Double(subscribers.count) / (total.last - start).inSeconds
        let name = "topic with \(size)-byte messages"
        return [
            Figure(name: "\(name): rate", value: rate, unit: "messages/s"),
            Figure(name: "\(name): throughput", value: rate * Double(size) / 1e6, unit: "MB/s"),
            Figure(name: "\(name): dropped", value: Double(total.dropped), unit: "messages"),
            Figure(name: "\(name): undelivered", value: Double(expected - total.received), unit: "messages"),
        ]
    }
}
