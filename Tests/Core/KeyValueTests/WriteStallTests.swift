import CRocksDB
import StarlingKeyValue
import StarlingTestIO
import Synchronization
import Testing

@testable import StarlingRocksStore

struct WriteStallTests {
    @Test func stallsAreReportedFromOneSecondOnAndOnceAMinute() {
        let (stalls, start) = (WriteStalls(), ContinuousClock.now)
        let reports = Mutex<[Duration]>([])
        stalls.observe { lost in reports.withLock { $0.append(lost) } }
        for second in [0, 1, 2, 60, 61] { stalls.record(.milliseconds(600), now: start + .seconds(second)) }
        #expect(reports.withLock { $0 } == [.milliseconds(1_200), .milliseconds(1_800)])
        #expect(stalls.total == .seconds(3))
    }

    @Test func whileCompactionsAreBehindBackgroundWorkWaits() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        try RocksStore.checked { error in
            RocksStore.withCStrings(["disable_auto_compactions"]) { names in
                RocksStore.withCStrings(["true"]) {
                    rocksdb_set_options_cf(store.database, store.handle(.texts), 1, names, $0, error)
                }
            }
        }
        for round: UInt8 in 0..<16 {
            try store.put([([0], [round])])
            try RocksStore.checked("", store.table(.texts).flush)
        }
        #expect(ContinuousClock().measure(store.yieldToCompactions) >= .seconds(2))
    }
}
