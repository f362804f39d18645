import Synchronization
import Testing

@testable import StarlingJSONRPC

struct RequestOrderTests {
    /// Every third request isn't ordered, and leaves without waiting. The tasks start in reverse.
    @Test(.timeLimit(.minutes(1))) func requestsTakeTurnsInTheOrderOfTheirArrival() async {
        final class Log: Sendable { let tickets = Mutex<[RequestOrder.Ticket]>([]) }
        let order = RequestOrder()
        let log = Log()
        let tickets = (0..<300).map { _ in order.enter() }
        await withDiscardingTaskGroup { group in
            for ticket in tickets.reversed() {
                group.addTask {
                    defer { order.leave(ticket) }
                    guard !ticket.isMultiple(of: 3) else { return order.leave(ticket) }
                    #expect(await order.waitForTurn(ticket))
                    await Task.yield()
                    log.tickets.withLock { $0.append(ticket) }
                }
            }
        }
        #expect(log.tickets.withLock { $0 } == tickets.filter { !$0.isMultiple(of: 3) })
    }

    @Test(.timeLimit(.minutes(1))) func aCancelledRequestStopsWaiting() async {
        let order = RequestOrder()
        let tickets = [order.enter(), order.enter()]
        let waiting = Task { await order.waitForTurn(tickets[1]) }
        await Task.yield()
        waiting.cancel()
        #expect(await !waiting.value)
    }
}
