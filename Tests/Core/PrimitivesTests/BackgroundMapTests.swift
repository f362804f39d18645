import Dispatch
import StarlingPrimitives
import Synchronization
import Testing

struct BackgroundMapTests {
    private final class Calls: Sendable {
        let indices = Mutex<[Int]>([])
        var sorted: [Int] { indices.withLock { $0.sorted() } }

        func squares(count: Int, isLarge: Bool = true, launcher: @escaping ParallelLoop.Launcher) -> BackgroundMap<Int>
        {
            ParallelLoop.current.withValue(ParallelLoop({ _, _ in }, background: launcher)) {
                BackgroundMap(count: count, chunkSize: 4, isLarge: isLarge) { index in
                    self.indices.withLock { $0.append(index) }
                    return index * index
                }
            }
        }
    }

    @Test(arguments: [0, 1, 3])
    func everyResultIsComputedOnce(threads: Int) {
        let (calls, group) = (Calls(), DispatchGroup())
        let map = calls.squares(count: 1_001) { _, work in
            for _ in 0..<threads { DispatchQueue(label: "test").async(group: group, execute: work) }
        }
        #expect((0..<1_001).map { map[$0] } == (0..<1_001).map { $0 * $0 })
        group.wait()
        #expect(calls.sorted == Array(0..<1_001))
    }

    @Test(arguments: [false, true])
    func onlyLargeWorkRunsInTheBackground(isLarge: Bool) {
        let calls = Calls()
        _ = calls.squares(count: 10, isLarge: isLarge) { _, work in work() }
        #expect(calls.sorted.count == (isLarge ? 10 : 0))
    }

    @Test func cancellingStopsOnlyTheBackgroundWork() {
        let calls = Calls()
        let launched = Mutex<(@Sendable () -> Void)?>(nil)
        let map = calls.squares(count: 10) { _, work in launched.withLock { $0 = work } }
        map.cancel()
        launched.withLock { $0 }?()
        #expect(map[9] == 81)
        #expect(calls.sorted == [8, 9])
    }
}
