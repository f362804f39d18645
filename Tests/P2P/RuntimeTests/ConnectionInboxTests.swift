import StarlingDevP2P
import StarlingNodeCore
import StarlingSansIO
import Testing

@testable import StarlingRuntime

struct ConnectionInboxTests {
    @Test("consecutive events are passed together, and never overtake another report")
    func ticks() throws {
        let (inbox, pair) = (ConnectionInbox(), try ConnectionPair())
        func events(_ count: Int) -> ConnectionInbox.Report {
            .events(Array(repeating: .message(capability: 0, id: 0, payload: []), count: count), weight: 0)
        }
        let reports = [events(1), events(2), .closed, events(3)]
        #expect(reports.map { inbox.append($0, of: pair.initiator.handler) } == [true, false, false, false])
        var handled: [String] = []
        inbox.drain(
            batches: { handled.append("\($0.map(\.events.count))") },
            each: { report, _ in if case .closed = report { handled.append("closed") } })
        #expect(handled == ["[1, 2]", "closed", "[3]"])
        #expect(inbox.append(.closed, of: pair.initiator.handler), "the next report schedules another drain")
    }

    @Test("deferred events wait for another report, or until they reach their limit", arguments: [false, true])
    func deferredEvents(reachesLimit: Bool) throws {
        let (inbox, pair) = (ConnectionInbox(), try ConnectionPair())
        let report = ConnectionInbox.Report.events([], weight: ConnectionInbox.maxDeferredWeight / 2)
        for _ in 0..<2 {
            let wakeups = [true, reachesLimit, false].map {
                inbox.append(report, of: pair.initiator.handler, mayWait: $0)
            }
            #expect(wakeups == [false, true, false])
            var count = 0
            inbox.drain(batches: { count += $0.count }, each: { _, _ in })
            #expect(count == 3)
        }
    }

    @Test("only repetitions of recently sent gossip are deferred")
    func recentGossip() {
        var descriptor = CapabilityDescriptor(
            name: CapabilityName("toy", version: 1), messageCount: 1, limits: .standard)
        descriptor.isDuplicate = { _, payload, filter in filter.contains(UInt64(payload[0])) }
        let recent = RecentGossip(capabilities: [descriptor])
        let now = Instant(unixSeconds: 1)
        var sent = OutboundMessage(capability: 0, id: 0, payload: [])
        sent.gossipKeys = [7]
        recent.record([sent], now: now)
        let known = ConnectionEvent.message(capability: 0, id: 0, payload: [7])
        #expect(recent.covers([known], weight: 65, now: now))
        #expect(!recent.covers([known], weight: 65, now: now + .seconds(1)))
        #expect(!recent.covers([known, .message(capability: 0, id: 0, payload: [8])], weight: 130, now: now))
        #expect(!recent.covers([known, .closed(.network)], weight: 129, now: now))
    }
}
