import CRocksDB
import KeyValue
import Synchronization
import Testing

@testable import RocksStore

struct WriteStallTests {
    @Test func stallsAreReportedFromOneSecondOnAndOnceAMinute() {
        let (stalls, reports, start) = (WriteStalls(), Mutex<[Duration]>([]), ContinuousClock.now)
        stalls.observe { lost in reports.withLock { $0.append(lost) } }
        for second in [0, 1, 2, 60, 61] { stalls.record(.milliseconds(600), now: start + .seconds(second)) }
        #expect(reports.withLock { $0 } == [.milliseconds(1_200), .milliseconds(1_800)])
        #expect(stalls.total == .seconds(3))
    }

    @Test func whileCompactionsAreBehindOnlyBackgroundWritesWait() async throws {
        let folder = try TemporaryFolder()
        let store = try RocksStore.open(path: folder.path)
        func setCompacting(_ isOn: Bool) throws {
            try RocksStore.checked { error in
                RocksStore.withCStrings(["disable_auto_compactions"]) { names in
                    RocksStore.withCStrings(["\(!isOn)"]) {
                        rocksdb_set_options_cf(store.database, store.handle(.texts), 1, names, $0, error)
                    }
                }
            }
        }
        try setCompacting(false)
        for round: UInt8 in 0..<16 {
            try store.put([([0], [round])])
            try RocksStore.checked("", store.table(.texts).flush)
        }
        let writer = Task.detached { WritePriority.background.run { (try? store.put([([1], [1])])) != nil } }
        try await Task.sleep(for: .milliseconds(200))
        try store.put([([2], [2])])
        #expect(try store.get([1], in: .texts) == nil)
        try setCompacting(true)
        #expect(await writer.value)
    }
}
