import Foundation
import StarlingFaults
import StarlingTesting
import Testing

@Suite("Typed topics in the simulator")
struct SimulatedTopicTests {
    private struct Note: P2PMessage {
        let number: Int
        var bytes: [UInt8] = []
    }

    private let simulation = Simulation(seed: 1, crypto: .plain)

    /// Adds nodes, each of which dials the node that `parent` returns for its index.
    private func network(_ count: Int, parent: (Int) -> Int) throws -> [SimulatedNode] {
        let nodes = try (0..<count).map { _ in try simulation.add(MessageProtocol("app")) }
        for index in 1..<count { try simulation.connect(nodes[index], to: nodes[parent(index)]) }
        return nodes
    }

    private func subscribe(_ nodes: [SimulatedNode]) throws -> [SimulatedTopic<Note>] {
        defer { simulation.run(for: .seconds(1)) }
        return try nodes.map { try simulation.subscribe($0, to: "news", of: Note.self) }
    }

    private func unread(_ topic: SimulatedTopic<Note>) -> [Int] {
        AnyIterator { try? topic.receive(timeout: .zero).value.number }.sorted()
    }

    private func events<Value>(_ topic: SimulatedTopic<Value>) -> [TopicEvent] {
        Array(AnyIterator { try? topic.nextEvent(timeout: .zero) })
    }

    private func lag<Value>(_ topic: SimulatedTopic<Value>) -> Int { events(topic).reduce(0) { $0 + $1.count } }

    private func noise(_ count: Int) -> [UInt8] {
        var random = NodeRandom(seed: 2)
        return random.bytes(count)
    }

    private var offences: [Offence] {
        simulation.nodes.flatMap(\.events).compactMap { if case .offence(_, let offence) = $0 { offence } else { nil } }
    }

    @Test(arguments: 1...UInt64(ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] == nil ? 4 : 500))
    func everySubscriberGetsEachMessageOrLags(seed: UInt64) throws {
        let run = try TopicLoad(seed: seed)
        print("seed \(seed): \(run.summary)")
        #expect(run.violations.prefix(5) == [], "\(run.summary)")
    }

    /// In this seed, a node pauses while the parts of a message cross its downlink.
    @Test func aPauseKeepsTheOrderOfAStream() throws {
        let run = try TopicLoad(seed: 244)
        #expect(run.violations.isEmpty)
    }

    @Test func aSlowRelayAndThoseBehindItLagWithoutSlowingTheOthers() throws {
        let nodes = try network(4) { $0 == 3 ? 2 : 0 }
        let topics = try subscribe(nodes)
        simulation.setLink(of: nodes[2], upload: 50_000, download: 50_000)
        let (start, content) = (simulation.now, noise(50_000))
        for number in 0..<100 { try topics[0].publish(Note(number: number, bytes: content)) }
        simulation.run(for: .seconds(1))
        #expect(unread(topics[1]) == Array(0..<100) && simulation.now - start < .seconds(5))
        simulation.run(for: .seconds(60))
        #expect(lag(topics[1]) == 0 && offences.isEmpty)
        for topic in topics[2...] {
            let count = unread(topic).count
            #expect((35..<60).contains(count) && count + lag(topic) == 100)
        }
    }

    @Test func aSubscriberUnderLastingOverloadKeepsItsLinkBusy() throws {
        let nodes = try network(3) { _ in 0 }
        let topics = try subscribe(nodes)
        simulation.setLink(of: nodes[2], upload: 20_000, download: 20_000)
        let content = noise(20_000)
        for number in 0..<1_200 {
            try topics[0].publish(Note(number: number, bytes: content))
            simulation.run(for: .milliseconds(100))
        }
        #expect(unread(topics[2]).count > 100 && lag(topics[2]) > 500)
    }

    @Test func aSlowSubscriberWithManyNeighboursGetsFewDuplicates() throws {
        let nodes = try network(9) { _ in 0 }
        for node in nodes[1..<8] { try simulation.connect(nodes[8], to: node) }
        let topics = try subscribe(nodes)
        simulation.setLink(of: nodes[8], upload: 250_000, download: 250_000)
        let content = noise(10_000)
        for number in 0..<300 { try topics[0].publish(Note(number: number, bytes: content)) }
        simulation.run(for: .seconds(30))
        #expect(unread(topics[8]) == Array(0..<300))
        #expect(nodes[8].traffic.bytesReceived < 4_500_000)
    }

    @Test func publishingWaitsForTheOnlyNeighbourAndLosesNothingInAPause() throws {
        let topics = try subscribe(network(2) { _ in 0 })
        try simulation.disrupt([Disruption("pause", .pause, [[1]])])
        var count = 0
        #expect(throws: MessageError.backpressure(.seconds(10))) {
            while count < 100 {
                try topics[0].publish(Note(number: count, bytes: noise(20_000)), timeout: .seconds(10))
                count += 1
            }
        }
        try simulation.disrupt([])
        try topics[0].flush()
        #expect(unread(topics[1]) == Array(0..<count) && offences.isEmpty)
    }

    @Test(arguments: [100, 900_000]) func flushWaitsForDeliveryOnASlowLinkThatStaysUsable(size: Int) throws {
        let nodes = try network(2) { _ in 0 }
        let topics = try subscribe(nodes)
        simulation.setLink(of: nodes[1], upload: 20_000, download: 20_000)
        try topics[0].publish(Note(number: 1, bytes: noise(size)))
        try topics[0].flush(timeout: .seconds(100))
        #expect(unread(topics[1]) == [1] && events(topics[1]).map(\.kind) == [.joined, .neighbourUp])
    }

    @Test func anUploadLimitDelaysMessagesAndDropsNone() throws {
        var random = NodeRandom(seed: 3)
        var limited = NodeConfiguration(
            key: .generate(using: &random), clientID: "hub", advertisedIP: .v4(0x0a01_0001), udpPort: 1, tcpPort: 1)
        limited.uploadLimits = [try #require(UploadLimit(bytesPerSecond: 20_000))]
        let hub = try simulation.add(limited, hosts: [CapabilityConfiguration(MessageProtocol("app"))])
        for _ in 0..<5 { try simulation.connect(simulation.add(MessageProtocol("app")), to: hub) }
        let topics = try subscribe(simulation.nodes)
        for number in 0..<4 { try topics[1].publish(Note(number: number, bytes: noise(30_000))) }
        simulation.run(for: .seconds(10))
        #expect(hub.traffic.bytesSent < 300_000)
        simulation.run(for: .seconds(25))
        #expect(topics[2...].allSatisfy { unread($0) == [0, 1, 2, 3] })
    }

    @Test func aSubscriberThatDoesNotReadIsToldHowManyItMissed() throws {
        let topics = try subscribe(network(2) { _ in 0 })
        for number in 0..<20 { try topics[0].publish(Note(number: number, bytes: Array(repeating: 1, count: 999_000))) }
        simulation.run(for: .seconds(2))
        let first = try topics[1].receive()
        #expect(first.value.number == 4 && first.dropped == 4 && lag(topics[1]) == 4)
    }

    @Test func onlyTheSubscriberThatWasCutOffLagsAfterAnOutage() throws {
        let nodes = try network(3) { _ in 0 }
        let topics = try subscribe(nodes)
        try topics[0].publish(Note(number: 0))
        simulation.run(for: .seconds(1))
        try simulation.disrupt([Disruption("outage", .isolate, [[2]])])
        for number in 1...5 { try topics[0].publish(Note(number: number)) }
        simulation.run(for: .seconds(70))
        try simulation.disrupt([])
        _ = try? simulation.connect(nodes[2], to: nodes[0])
        simulation.run(for: .seconds(40))
        #expect(unread(topics[2]) == [0] && topics.map(lag) == [0, 0, 5] && offences.isEmpty)
    }

    @Test func subscribersThatWereCutOffTogetherLagAfterALongOutage() throws {
        let nodes = try network(3) { $0 - 1 }
        let topics = try subscribe(nodes)
        try topics[2].publish(Note(number: 0))
        simulation.run(for: .seconds(1))
        try simulation.disrupt([Disruption("outage", .isolate, [[0]])])
        simulation.run(for: .seconds(100))
        for number in 1...5 { try topics[0].publish(Note(number: number)) }
        simulation.run(for: .seconds(600))
        try simulation.disrupt([])
        _ = try? simulation.connect(nodes[1], to: nodes[0])
        simulation.run(for: .seconds(40))
        #expect(topics.map(lag) == [0, 1, 1] && offences.isEmpty)
    }

    @Test func eventsFollowTheNeighbours() throws {
        let nodes = try network(3) { _ in 0 }
        let topics = try subscribe(nodes)
        topics[1].unsubscribe()
        simulation.run(for: .seconds(1))
        simulation.crash(nodes[2])
        simulation.run(for: .seconds(1))
        let events = events(topics[0])
        #expect(events.map(\.kind) == [.joined, .neighbourUp, .neighbourUp, .neighbourDown, .neighbourDown])
        #expect(events.suffix(2).map { $0.peer?.publicKey } == nodes[1...].map(\.configuration.key.publicKey))
    }

    @Test func aNodeThatStopsReportsWhatItHasNotSent() throws {
        let nodes = try network(2) { _ in 0 }
        let topics = try subscribe(nodes)
        for number in 0..<3 { try topics[0].publish(Note(number: number, bytes: noise(5_000))) }
        simulation.handle(.stop, at: nodes[0])
        simulation.run(for: .seconds(5))
        #expect(unread(topics[1]) == [0, 1] && lag(topics[1]) == 1)
    }

    @Test(arguments: [false, true]) func versionsOfOneApplicationShareATopic(signed: Bool) throws {
        let nodes = try [1, 2].map { try simulation.add(MessageProtocol("app", version: $0)) }
        _ = try? simulation.connect(nodes[0], to: nodes[1], timeout: .seconds(2))
        let topics = try nodes.map { try simulation.subscribe($0, to: "news", of: Note.self, signed: signed) }
        simulation.run(for: .seconds(1))
        for number in 0..<2 { try topics[number].publish(Note(number: number)) }
        simulation.run(for: .seconds(1))
        #expect(topics.map(unread) == [[1], [0]])
    }

    @Test(arguments: [MessageProtocol("other"), MessageProtocol("app2", version: 2)])
    func anotherApplicationNeitherReadsNorWrites(other: MessageProtocol) throws {
        let nodes = try network(2) { _ in 0 } + [simulation.add(other)]
        _ = try? simulation.connect(nodes[2], to: nodes[0], timeout: .seconds(2))
        let topics = try subscribe(nodes)
        for number in 0..<3 { try topics[number].publish(Note(number: number)) }
        simulation.run(for: .seconds(1))
        #expect(nodes[2].core.status.peerCount == 1 && topics.map(unread) == [[1], [0], []])
    }

    @Test func anOlderVersionForwardsANewCaseAndIsNotPenalizedForIt() throws {
        enum Old: P2PMessage { case hello }
        enum New: P2PMessage, Equatable { case hello, bid(Int) }
        let nodes = try network(3) { $0 - 1 }
        let first = try simulation.subscribe(nodes[0], to: "news", of: New.self)
        let old = try simulation.subscribe(nodes[1], to: "news", of: Old.self)
        let last = try simulation.subscribe(nodes[2], to: "news", of: New.self) { value, _ in
            value == .bid(1) ? .accept : .reject
        }
        simulation.run(for: .seconds(1))
        for amount in [-1, 1] { try first.publish(.bid(amount)) }
        #expect(try last.receive().value == .bid(1))
        #expect(lag(old) == 2 && offences.isEmpty)
        try first.publish(.hello)
        simulation.run(for: .seconds(1))
        #expect(offences == [.invalidMessage])
    }

    @Test func aSignedTopicNamesTheAuthorAndDropsUnsignedMessages() throws {
        let nodes = try network(3) { $0 - 1 }
        let ids = nodes.map(\.configuration.key.publicKey.nodeID)
        let author = try simulation.subscribe(nodes[0], to: "news", of: Note.self, signed: true)
        let reader = try simulation.subscribe(nodes[2], to: "news", of: Note.self, signed: true) { note, sender in
            note.number != 2 && sender.peer.id == ids[1] ? .accept : .ignore
        }
        try subscribe([nodes[1]])[0].publish(Note(number: 1))
        for number in 2...3 { try author.publish(Note(number: number)) }
        let note = try reader.receive()
        #expect(note.value.number == 3 && note.author == ids[0] && note.dropped == 1)
    }

    @Test func aSignatureCoversEveryByteAndTheTopic() throws {
        let (key, topic) = (try PrivateKey(noise(32)), Topic("news"))
        let bytes = TopicPublication(try EncodedValue(Note(number: 7)), nonce: 9, on: topic, key: key).bytes
        #expect(TopicPublication(bytes)?.author(on: topic) == key.publicKey.nodeID)
        #expect(TopicPublication(bytes)?.author(on: Topic("other")) == nil && TopicPublication(bytes + [0]) == nil)
        for index in bytes.indices {
            var changed = bytes
            changed[index] ^= 1
            #expect(TopicPublication(changed)?.author(on: topic) == nil)
        }
    }

    @Test func aSubscriptionAboveTheLimitThrows() throws {
        let node = try simulation.add(MessageProtocol("app"))
        for number in 0..<Topic.maxCount { _ = try simulation.subscribe(node, to: "\(number)", of: Note.self) }
        #expect(throws: MessageError.subscriptionRefused("the limit of 64 topics is reached; unsubscribe from one")) {
            try subscribe([node])
        }
    }

    @Test func aBurstIsFlushedWhole() throws {
        let topics = try subscribe(network(3) { $0 - 1 })
        for number in 0..<300 { try topics[0].publish(Note(number: number)) }
        try topics[0].flush()
        simulation.crash(simulation.nodes[0])
        simulation.run(for: .seconds(2))
        #expect(unread(topics[2]) == Array(0..<300) && offences.isEmpty)
    }
}
