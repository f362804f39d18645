import StarlingFaults
import StarlingTesting

/// Publishes numbered messages regardless of congestion, and records what arrives.
private struct Feed: Capability {
    typealias Message = NoMessages

    enum Command { case publish([UInt8]), subscribe, unsubscribe }

    static let name = CapabilityName("feed", version: 1)
    static let topic = Topic("feed")

    var numbers: [Int] = []
    var lagged = 0

    mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: Self.topic) }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        numbers.append(Int(message.bytes[0]) << 8 | Int(message.bytes[1]))
        return .accept
    }

    mutating func topicEvent(_ event: TopicEvent, _ node: inout CapabilityContext<Self>) { lagged += event.count }

    mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .publish(let bytes): node.publish(bytes, on: Self.topic)
        case .subscribe: node.subscribe(to: Self.topic)
        case .unsubscribe: node.unsubscribe(from: Self.topic)
        }
    }
}

/// One seeded run of 5 to 60 nodes on a topic, with hubs, slow links, pauses, resubscribing, and up to three times the load that
/// the ordinary links can carry.
final class TopicLoad {
    private(set) var violations: [String] = []
    private(set) var summary = ""

    private var random: NodeRandom
    private let simulation: Simulation
    private var neighbours: [Set<Int>] = []
    private var publications: [(node: Int, time: Instant)] = []
    /// When each node that has left the topic subscribed again.
    private var returns: [Int: Instant] = [:]

    init(seed: UInt64) throws {
        random = NodeRandom(seed: seed, stream: 1_000)
        simulation = Simulation(seed: seed, crypto: .plain)
        let count = Int.random(in: 5...60, using: &random)
        let (hubs, degree) = pick([(1, 1), (3, 1), (3, 2), (count, 1), (count, 3)])
        try connect(count, hubs: hubs, degree: degree)

        let size = pick([50, 1_000, 10_000, 30_000, 100_000])
        let messages = max(8, min(3_000 / degree, 20_000_000 / size) / count)
        let load = pick([0.25, 0.5, 1, 2, 3, 3])
        // A node uploads one copy for each neighbour that depends on it.
        let bytes = Double(messages * (size + 100))
        let fanOut = max(2, Double(neighbours.map(\.count).max() ?? 1) / Double(degree))
        // Below this speed, connections time out.
        let minSpeed = max(2_000, Double(size) / 4)
        let seconds = min(pick([1, 10, 60]), bytes / minSpeed / load)
        let capacity = bytes / seconds / load
        for node in simulation.nodes {
            let isSlow = neighbours[node.index].count < 5 && pick(Array(0..<5)) == 0
            let speed = isSlow ? max(minSpeed, capacity / 8) : capacity * fanOut
            simulation.setLink(of: node, upload: speed, download: speed)
        }
        try run(messages, of: size, in: seconds)
        summary =
            "\(count) nodes, \(hubs) hubs, degree \(degree), \(messages) x \(size) B in \(Int(seconds)) s, load \(load)"
        check()
    }

    private func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }

    /// Each node dials up to `degree` of the first `hubs` nodes before it.
    private func connect(_ count: Int, hubs: Int, degree: Int) throws {
        neighbours = Array(repeating: [], count: count)
        for index in 0..<count {
            var node = NodeConfiguration(
                key: .generate(using: &random), clientID: "feed", advertisedIP: .v4(0x0a00_0001 + UInt32(index)),
                udpPort: 30303, tcpPort: 30303)
            node.discoveryEnabled = false
            node.maxPeers = 200
            for other in (0..<min(hubs, index)).shuffled(using: &random).prefix(degree) {
                node.staticPeers.append(.contact(simulation.nodes[other].core.snapshot(now: simulation.now).contact))
                neighbours[index].insert(other)
                neighbours[other].insert(index)
            }
            try simulation.add(node, hosts: [CapabilityConfiguration(Feed())])
            simulation.run(for: .milliseconds(50))
        }
        simulation.run(for: .seconds(3))
    }

    private func run(_ messages: Int, of size: Int, in seconds: Double) throws {
        let roles = simulation.nodes.indices.shuffled(using: &random)
        let publishers = Array(roles.dropFirst(2).prefix(pick([1, 3])))
        let (paused, leaver) = (roles[0], roles[1])
        let content = random.bytes(size)
        var steps: [(time: Double, action: () throws -> Void)] = (0..<messages).map { number in
            (seconds * Double(number) / Double(messages), { self.publish(content, at: self.pick(publishers)) })
        }
        let pause = Double.random(in: 0...seconds / 2, using: &random)
        steps.append((pause, { try self.simulation.disrupt([Disruption("pause", .pause, [[paused]])]) }))
        steps.append((pause + pick([1, 5, 10]), { try self.simulation.disrupt([]) }))
        let departure = Double.random(in: 0...seconds / 2, using: &random)
        steps.append((departure, { self.send(.unsubscribe, to: leaver) }))
        steps.append((departure + pick([0.001, 0.2, 4]), { self.send(.subscribe, to: leaver) }))
        let start = simulation.now
        for step in steps.sorted(by: { $0.time < $1.time }) {
            simulation.run(for: start + .seconds(step.time) - simulation.now)
            try step.action()
        }
        // The queues have drained when nothing new has arrived for a while.
        var progress = -1
        while case let total = feeds.reduce(0, { $0 + Set($1.numbers).count + $1.lagged }), total > progress {
            progress = total
            simulation.run(for: .seconds(30))
        }
        publish([], at: publishers[0])
        simulation.run(for: .seconds(10))
    }

    private func publish(_ content: [UInt8], at node: Int) {
        send(.publish([UInt8(publications.count >> 8), UInt8(publications.count & 255)] + content), to: node)
        publications.append((node, simulation.now))
    }

    private func send(_ command: Feed.Command, to node: Int) {
        if case .subscribe = command { returns[node] = simulation.now }
        simulation.handle(.command(Feed.name, command), at: simulation.nodes[node])
    }

    private var feeds: [Feed] { simulation.nodes.compactMap { $0.core.host(CapabilityHost<Feed>.self)?.capability } }

    /// The nodes that a path of subscribers has linked to a publisher ever since a time.
    private func audience(of publisher: Int, since time: Instant) -> Set<Int> {
        var (reached, open) = (Set([publisher]), [publisher])
        while let node = open.popLast() {
            // A subscription takes effect when it has crossed the link.
            open += neighbours[node].filter {
                returns[$0].map { $0 + .seconds(5) <= time } ?? true && reached.insert($0).inserted
            }
        }
        return reached.subtracting([publisher])
    }

    private func check() {
        let audiences = publications.map { audience(of: $0.node, since: $0.time) }
        var totals = (received: 0, missed: 0, reported: 0)
        for (node, feed) in zip(simulation.nodes, feeds) {
            let received = Set(feed.numbers)
            let missed = audiences.indices.filter { audiences[$0].contains(node.index) && !received.contains($0) }
            totals = (totals.received + received.count, totals.missed + missed.count, totals.reported + feed.lagged)
            func fail(_ text: String) { violations.append("node \(node.index) \(text)") }
            if missed.count > feed.lagged { fail("missed \(missed.count) messages, but lagged by \(feed.lagged)") }
            if missed.last == publications.count - 1 { fail("is deaf after the load") }
            if received.count < feed.numbers.count { fail("got duplicates") }
            for event in node.events {
                if case .offence(_, let offence) = event { fail("penalized a peer for \(offence)") }
                if case .peerDisconnected(_, let cause) = event { fail("lost a peer: \(cause)") }
            }
        }
        summary += ": \(totals)"
    }
}
