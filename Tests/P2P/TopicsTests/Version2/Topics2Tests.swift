import StarlingDevP2P
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingTopics

/// One node with scripted neighbours. Every subscription has the number 0.
private struct Node {
    static let topic = Topic("news")

    var sent: [(to: UInt64, message: Topics2Message)] = []
    var offences: [Offence] = []
    var delivered: [[UInt8]] = []
    var events: [TopicEvent] = []
    var verdict = TopicVerdict.accept
    private var host: CapabilityHost<Topics2Capability>
    private var context = HostContext<Topics2Capability.Event>(now: .start, random: NodeRandom(seed: 1))

    init(neighbours: UInt64, maxStoredCost: Int = 64 << 20) {
        host = CapabilityHost(Topics2Capability(maxStoredCost: maxStoredCost))
        call { $0.subscribe(to: Self.topic, owner: 0, &$1) }
        for number in 1...neighbours { join(number) }
        sent = []
    }

    var lag: Int { events.reduce(0) { $0 + $1.count } }

    func reports(to peer: UInt64) -> [Topics2Message.Item] {
        sent.flatMap { if case (peer, .topic(_, .lost(let items))) = $0 { items } else { [] as [Topics2Message.Item] } }
    }

    func receivers(of body: Topics2Message.Body) -> [UInt64] { sent.filter { $0.message == .topic(0, body) }.map(\.to) }

    mutating func join(_ number: UInt64, age: UInt32 = 0) {
        host.take(.joined(makePeer(number), index: 0), &context)
        receive(message: .subscribe([.init(number: 0, topic: Self.topic, ageMilliseconds: age)]), from: number)
    }

    mutating func receive(_ body: Topics2Message.Body, from peer: UInt64) {
        receive(message: .topic(0, body), from: peer)
    }

    mutating func receive(message: Topics2Message, from peer: UInt64) {
        var writer = RLPWriter()
        message.encode(into: &writer)
        host.take(.received(ConnectionID(rawValue: peer), index: 0, id: message.id, payload: writer.bytes), &context)
        drain()
    }

    mutating func publish(_ bytes: [UInt8]) { call { $0.publish(bytes, on: Self.topic, owner: 0, &$1) } }

    mutating func call(_ body: (inout Topics2Capability, inout Topics2Capability.Context) -> Void) {
        host.withContext(&context, body)
        drain()
    }

    mutating func wait(_ seconds: Double) {
        let end = context.now + .seconds(seconds)
        while let deadline = host.deadline, deadline <= end {
            context.now = max(context.now, deadline)
            host.take(.deadlineReached, &context)
            drain()
        }
        context.now = end
    }

    private mutating func drain() {
        for effect in exchange(&context.effects, with: []) {
            switch effect {
            case .send(let peer, let outbound):
                if let message = try? Topics2Message(id: outbound.id, payload: outbound.rlp?[...] ?? []) {
                    sent.append((peer.rawValue, message))
                }
            case .offence(_, let offence): offences.append(offence)
            case .event(.change(let event, _)): events.append(event)
            case .event(.message(let message, _)):
                delivered.append(message.bytes)
                call { [verdict] in $0.judge(message.id, verdict, owner: 0, &$1) }
            default: break
            }
        }
    }
}

@Suite("Flow control and loss reports in topics/2")
struct Topics2Tests {
    typealias Item = Topics2Message.Item

    private let id = Topics2Capability.messageID([1], Node.topic)
    private let content = Topics2Message.Body.publish([1], isValidated: true)

    private func items(_ range: Range<UInt64>, amount: Int = 1) -> [Item] {
        range.map { Item(TopicMessageID(1, $0), amount) }
    }

    @Test(arguments: [TopicVerdict.accept, .ignore])
    func onlyAPeerThatSendsWithoutCreditIsPenalized(verdict: TopicVerdict) {
        var node = Node(neighbours: 1)
        node.verdict = verdict
        for number in UInt8(0)..<20 {
            node.receive(.publish(Array(repeating: number, count: 1 << 20), isValidated: true), from: 1)
        }
        // Ignored messages earn credit at a limited rate.
        #expect(node.delivered.count == (verdict == .accept ? 20 : 4))
        #expect(node.offences.first == (verdict == .accept ? nil : .protocolBreach))
    }

    @Test func aDiscardedMessageArrivesAgainFromEachOtherNeighbour() {
        var node = Node(neighbours: 3)
        node.verdict = .later
        for peer in UInt64(1)...2 { node.receive(content, from: peer) }
        #expect(node.delivered.count == 1)
        for peer in UInt64(1)...2 {
            node.call { $0.discard(TopicMessage(topic: Node.topic, id: id, bytes: [1], from: makePeer(peer)), &$1) }
        }
        #expect(node.delivered.count == 2)
        node.receive(content, from: 3)
        #expect(node.delivered.count == 3)
    }

    @Test func reportsOfOthersAreForwardedSlowlyButCompletely() {
        var node = Node(neighbours: 1)
        for peer in UInt64(2)...7 {
            node.join(peer)
            node.receive(message: .unsubscribe(0, lost: items(peer * 1_000..<(peer + 1) * 1_000)), from: peer)
        }
        var counts = [0]
        for _ in 1...12 {
            node.wait(1)
            let total = node.reports(to: 1).count
            node.receive(.ack(announced: 0, reports: total - (counts.last ?? 0)), from: 1)
            for _ in 1...8 { node.receive(message: .credit(FlowLimits.credit), from: 1) }
            counts.append(total)
        }
        #expect(counts[6] < 5_200 && counts.last == 6_000, "\(counts)")
    }

    @Test func eachLimitIsEnforced() {
        let large = FlowLimits.maxMessageBytes
        let cases: [([Topics2Message.Body], Offence)] = [
            ([.have(items(0..<4, amount: large)), .have(items(4..<5))], .protocolBreach),
            ([.have(items(0..<1, amount: large + 1))], .protocolBreach),
            ((0..<5).map { .lost(items($0 * 1024..<($0 + 1) * 1024)) }, .protocolBreach),
            ([.part([1], offset: 0, total: large + 1, isValidated: true)], .malformedMessage),
            ([.want([id])], .protocolBreach),
            ([.have(items(0..<1025))], .oversizedMessage),
            ([.publish(Array(repeating: 0, count: large + 1), isValidated: true)], .oversizedMessage),
        ]
        for (bodies, offence) in cases {
            var node = Node(neighbours: 2)
            for body in bodies {
                #expect(node.offences.isEmpty)
                node.receive(body, from: 1)
            }
            #expect(node.offences == [offence])
        }
    }

    @Test func falseAnnouncersDelayOneMessageBriefly() {
        var node = Node(neighbours: 30)
        for peer in UInt64(1)...30 { node.receive(.have([Item(id, 1)]), from: peer) }
        node.wait(2.6)
        #expect(node.receivers(of: .want([id])).sorted() == Array(1...30))
        node.wait(1)
        node.receive(content, from: 30)
        for peer in UInt64(1)...30 { node.receive(.have(items(0..<1)), from: peer) }
        node.wait(0.1)
        #expect(node.receivers(of: .want([TopicMessageID(1, 0)])) == [30] && node.offences.isEmpty)
    }

    @Test(arguments: [false, true]) func aReportedLossCountsUnlessAnotherNeighbourDelivers(isDelivered: Bool) {
        var node = Node(neighbours: 2)
        node.receive(.lost([Item(id, 1)]), from: 1)
        node.wait(1)
        if isDelivered { node.receive(content, from: 2) }
        node.wait(2)
        #expect(
            node.lag == (isDelivered ? 0 : 1) && node.reports(to: 2).count == node.lag && node.reports(to: 1).isEmpty)
        // A false report can't suppress the message.
        node.receive(content, from: 2)
        #expect(node.delivered == [[1]])
    }

    @Test func aMessageWithoutAVerdictIsReportedToTheOtherNeighbours() {
        var node = Node(neighbours: 2)
        node.verdict = .later
        node.receive(content, from: 1)
        node.wait(14)
        #expect(node.reports(to: 2) == [Item(id, 1)])
    }

    @Test func anIgnoredPeersMessageStillCountsFromAnother() {
        var node = Node(neighbours: 2)
        node.call { capability, _ in capability.setIgnored(true, ConnectionID(rawValue: 1)) }
        node.receive(content, from: 1)
        #expect(node.delivered.isEmpty)
        node.receive(content, from: 2)
        #expect(node.delivered == [[1]])
    }

    @Test func reportsBeyondTheQueueBecomeAGapThatOtherNeighboursCanDisregard() throws {
        var node = Node(neighbours: 2, maxStoredCost: 100_000)
        // Neighbour 2 returns no credit after this message.
        node.publish(Array(repeating: 0, count: FlowLimits.creditBatch))
        node.receive(message: .credit(1 << 20), from: 1)
        for batch in UInt64(0)..<34 {
            node.receive(.lost(items(batch * 1000..<(batch + 1) * 1000)), from: 1)
            node.wait(4)
        }
        for _ in 0..<40 {
            node.receive(message: .credit(1 << 20), from: 2)
            node.receive(.ack(announced: 0, reports: 4096), from: 2)
            node.wait(0.1)
        }
        #expect(node.reports(to: 2).reduce(0) { $0 + $1.amount } == 34_000)
        let gap = try #require(node.reports(to: 2).first { $0.id.isGap })
        #expect(node.reports(to: 1) == [Item(gap.id, 0)])

        for isCovered in [false, true] {
            var other = Node(neighbours: 3)
            other.receive(.lost([gap]), from: 1)
            if isCovered { other.receive(.lost(node.reports(to: 1)), from: 2) }
            other.wait(3)
            #expect(other.lag == (isCovered ? 0 : gap.amount) && other.reports(to: 3) == [Item(gap.id, other.lag)])
        }
        // A link that has omitted reports can't vouch for another node's gap.
        node.sent = []
        node.receive(.lost([Item(TopicMessageID(0, 5), 0)]), from: 1)
        node.wait(1)
        #expect(node.reports(to: 2).isEmpty)
    }

    @Test func aFullLogReportsWhatItDrops() {
        var node = Node(neighbours: 1, maxStoredCost: 20_000)
        for number in UInt8(0)..<10 { node.publish(Array(repeating: number, count: FlowLimits.creditBatch)) }
        #expect(node.events.last?.kind == .congested)
        node.receive(message: .credit(1 << 20), from: 1)
        #expect(node.reports(to: 1).count == 7 && node.events.last?.kind == .writable)
    }

    @Test func aRequestThatHasWaitedTooLongIsRefused() {
        var node = Node(neighbours: 2)
        node.receive(content, from: 1)
        node.publish(Array(repeating: 0, count: FlowLimits.creditBatch))
        node.receive(.want([id]), from: 2)
        node.wait(50)
        node.receive(message: .credit(1 << 20), from: 2)
        #expect(node.receivers(of: .gone([id])) == [2] && node.receivers(of: content).isEmpty)
    }

    @Test func aDelayedSubscribeMissesNothing() {
        var node = Node(neighbours: 1)
        node.receive(message: .unsubscribe(0, lost: []), from: 1)
        node.publish([0])
        node.wait(5)
        node.publish([1])
        node.wait(20)
        node.receive(message: .subscribe([.init(number: 1, topic: Node.topic, sessionMilliseconds: 4_000)]), from: 1)
        #expect(node.sent.last?.message == .topic(1, .have([Item(id, 1)])))
    }

    @Test func aNewNeighbourIsOfferedWhatWasPublishedSinceItSubscribed() {
        var node = Node(neighbours: 1)
        node.publish([1])
        node.wait(3)
        node.join(2, age: 4_000)
        node.join(3, age: 2_000)
        #expect(node.receivers(of: .have([Item(id, 1)])) == [2])
    }

    @Test(arguments: [20.0, 90]) func aNewNeighbourIsToldOfOlderMessagesSinceItSubscribed(seconds: Double) {
        var node = Node(neighbours: 1)
        node.publish([1])
        node.wait(seconds)
        node.join(2, age: 500_000)
        node.join(3, age: 15_000)
        #expect(node.reports(to: 2) == [Item(id, 1)] && node.reports(to: 3).isEmpty)
    }

    @Test(arguments: [160.0, 100_000]) func theNewestOldMessageIsReportedAfterAnOutageOfAnyLength(seconds: Double) {
        var node = Node(neighbours: 1)
        for byte: UInt8 in [3, 2, 1] { node.publish([byte]) }
        node.wait(seconds)
        node.join(2, age: UInt32(seconds + 10) * 1_000)
        node.join(3, age: UInt32(seconds - 100) * 1_000)
        #expect(node.reports(to: 2) == [Item(id, 0)] && node.reports(to: 3).isEmpty)
    }

    @Test func aMissedWitnessIsNotPassedToLaterSubscribers() {
        var node = Node(neighbours: 2)
        node.wait(10_000)
        node.join(3)
        node.receive(.lost([Item(id, 0)]), from: 1)
        node.wait(20)
        node.join(4, age: 1_000_000)
        node.join(5, age: 20_000_000)
        #expect(node.lag == 1 && node.offences.isEmpty)
        #expect(node.reports(to: 2) == [Item(id, 0)] && node.reports(to: 5) == [Item(id, 0)])
        #expect(node.reports(to: 3).isEmpty && node.reports(to: 4).isEmpty)
    }

    @Test func aWitnessDoesNotHideALossOfTheSameMessage() {
        var node = Node(neighbours: 3)
        node.receive(.lost([Item(id, 0)]), from: 1)
        node.receive(.lost([Item(id, 1)]), from: 2)
        node.wait(20)
        #expect(node.reports(to: 3) == [Item(id, 1)])
    }

    @Test(arguments: [TopicVerdict.accept, .ignore]) func anOldMessageThatHasArrivedIsNoLoss(verdict: TopicVerdict) {
        var node = Node(neighbours: 1)
        node.verdict = verdict
        node.receive(.publish([1], isValidated: true), from: 1)
        node.wait(100_000)
        node.join(2, age: 200_000_000)
        node.receive(.lost([Item(id, 0), Item(id, 1)]), from: 2)
        node.wait(20)
        #expect(node.lag == 0 && node.offences.isEmpty)
    }

    @Test(arguments: [20.0, 1_000]) func aLossIsReportedToANewNeighbourAndCountedOnce(seconds: Double) {
        var node = Node(neighbours: 1)
        node.receive(.lost([Item(id, 1)]), from: 1)
        node.wait(seconds)
        node.receive(.lost([Item(Topics2Capability.messageID([2], Node.topic), 1)]), from: 1)
        node.join(2, age: 5_000_000)
        #expect(node.reports(to: 2).contains(Item(id, seconds < 60 ? 1 : 0)))
        node.receive(.lost([Item(id, 1)]), from: 2)
        node.wait(20)
        #expect(node.lag == 2)
    }

    @Test func anOutageWithoutMessagesIsNoLoss() {
        var node = Node(neighbours: 1)
        node.receive(message: .unsubscribe(0, lost: []), from: 1)
        node.wait(300)
        node.join(2, age: 500_000)
        #expect(node.lag == 0)
    }

    @Test func requestsThatCannotBeHonouredAreRefused() {
        var node = Node(neighbours: 1)
        node.publish(Array(repeating: 0, count: 1 << 20 + 1))
        node.call { $0.publish([1], on: Topic("other"), owner: 0, &$1) }
        node.call { $0.subscribe(to: Node.topic, owner: 1, &$1) }
        #expect(node.events.count { $0.kind == .refused } == 3 && node.sent.isEmpty)
    }

    @Test func onlyTheOwnerJudgesAndEqualBytesAreOneMessage() {
        var node = Node(neighbours: 2)
        node.verdict = .later
        for _ in 0..<2 { node.receive(content, from: 1) }
        node.call { $0.judge(id, .reject, owner: 1, &$1) }
        #expect(node.delivered == [[1]] && node.offences.isEmpty)
        node.call { $0.judge(id, .reject, owner: 0, &$1) }
        #expect(node.offences == [.invalidMessage])
    }

    @Test func subscriptionsAreBounded() {
        var node = Node(neighbours: 1)
        for number in 1..<100 { node.call { $0.subscribe(to: Topic("t\(number)"), owner: 0, &$1) } }
        #expect(node.events.count { $0.kind == .refused } == 100 - Topic.maxCount)
    }
}
