import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingEthNode

@Suite("A start while another process has locked a record")
struct LockTests {
    /// The reference is a database that has had the same starts, but for the locked ones.
    @Test(arguments: UInt64(1)...20) func changesNoLaterDecision(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        for _ in 0..<10 {
            let store = MemoryStore()
            let reference = MemoryStore()
            // A record of release 0.3.0 has no owner.
            if Bool.random(using: &random) {
                for store in [store, reference] { try SigningRecord(height: 2).write(to: store, and: nil) }
            }
            let keys = Int.random(in: 1...Machine.keys.count, using: &random)
            let restoreOdds = Int.random(in: 2...30, using: &random)
            var isRestored = false
            for time in UInt64(100)..<140 {
                let head = SigningRule.Head(
                    number: .random(in: 0...3, using: &random), timestamp: .random(in: 95...time, using: &random))
                let key = Machine.keys[.random(in: 0..<keys, using: &random)].address
                var rule = SigningRule(key: key, head: head) { $0 == 2 }
                isRestored = isRestored || Int.random(in: 0..<restoreOdds, using: &random) == 0
                rule.isRestored = isRestored
                let signed = SignedHeight(height: .random(in: 0...2, using: &random))
                func start(on store: MemoryStore, _ copies: [SignedHeight.Copy]) throws -> SigningRecord? {
                    try rule.record(from: SigningRecord.read(from: store), copies, unixTime: time)
                        .write(to: store, and: nil)
                    return try SigningRecord.read(from: store)
                }
                if Bool.random(using: &random) {
                    let record = try start(on: store, [.init(signed, .locked)])
                    try #require(record?.isLocked == true && record?.owner == key)
                    continue
                }
                let copies: [SignedHeight.Copy] = Bool.random(using: &random) ? [.init(signed, .writable)] : []
                try #require(try start(on: store, copies) == start(on: reference, copies))
                isRestored = false
            }
        }
    }
}
