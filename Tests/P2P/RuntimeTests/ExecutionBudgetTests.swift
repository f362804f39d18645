import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPlugins

@Suite("How long transactions of new blocks may take")
struct ExecutionBudgetTests {
    private typealias Task = ExecutionBudget.Task

    private static func task(_ number: UInt64, calling contract: UInt8? = nil) -> Task {
        let address = contract.flatMap { Address([UInt8](repeating: $0, count: 20)) }
        return Task(transaction: UInt256(number).bigEndian, kind: address.map(ExecutionBudget.Kind.call) ?? .transfer)
    }

    /// Blocks for 100 seconds, one a second if nothing is in the way. Returns their number, and what was executed.
    private static func run(
        _ tasks: [Task], loops: (Task) -> Bool
    ) -> (blocks: Int, executed: Set<Task>) {
        var budget = ExecutionBudget()
        var (now, blocks, executed) = (Instant(unixSeconds: 1_000), 0, Set<Task>())
        let end = now + .seconds(100)
        while now < end {
            now = now + .seconds(1)
            blocks += 1
            for task in tasks where !executed.contains(task) {
                guard let time = budget.timeout(for: task, now: now) else { continue }
                if loops(task) {
                    now = now + time
                    budget.timedOut(task, after: time, now: now)
                    // The block's time is over.
                    break
                }
                budget.finished(task, now: now)
                executed.insert(task)
            }
        }
        return (blocks, executed)
    }

    @Test(
        "loops without an end cost a quarter of the time at most, of one contract or of many", arguments: [true, false])
    func loops(isOneContract: Bool) {
        let transfer = Self.task(1_000)
        let loops = (0..<200).map { Self.task(UInt64($0), calling: isOneContract ? 1 : UInt8($0 + 1)) }
        let (blocks, executed) = Self.run(loops + [transfer]) { $0.kind != .transfer }
        #expect(blocks >= 70 && executed == [transfer], "\(blocks)")
    }

    @Test("a transaction that needs five seconds is executed in the end")
    func heavy() {
        var budget = ExecutionBudget()
        var now = Instant(unixSeconds: 1_000)
        let heavy = Self.task(1, calling: 1)
        var waited = 0
        while waited < 300 {
            if let time = budget.timeout(for: heavy, now: now) {
                if time >= .seconds(5) { break }
                budget.timedOut(heavy, after: time, now: now)
            }
            now = now + .seconds(1)
            waited += 1
        }
        #expect(waited < 120, "\(waited)")
    }

    @Test("a program that falls silent once is nobody's fault")
    func silence() {
        var budget = ExecutionBudget()
        let now = Instant(unixSeconds: 1_000)
        let call = Self.task(1, calling: 1)
        budget.pluginStalled(during: call, after: .seconds(2), now: now)
        #expect(budget.timeout(for: call, now: now) == ExecutionBudget.initialTimeout)
        budget.pluginStalled(during: call, after: .seconds(2), now: now)
        #expect(budget.timeout(for: call, now: now) == nil)
    }
}
