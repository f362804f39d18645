import DevP2P
import NodeCore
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
}
