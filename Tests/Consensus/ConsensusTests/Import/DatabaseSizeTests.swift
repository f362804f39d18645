import Foundation
import StarlingEngines
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

struct DatabaseSizeTests {
    private static let isLong = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

    /// Old states are removed: of 10,000 blocks, what remains of them is less than half of the blocks and the newest state. Of
    /// fewer it is less than the same again, because the tries of the last 128 blocks are most of it then.
    @Test func aLongChainKeepsLittleBesideWhatIsLive() throws {
        let store = MemoryStore()
        let node = try CliqueFixture(signers: "ABC", store: store)
        let letters = Array("ABC".sorted { CliqueFixture.address($0) < CliqueFixture.address($1) })
        let recipients = Array("DEFGHIJKLMNOPQRSTUVW")
        let count = Self.isLong ? 10_000 : 260
        for number in 0..<count {
            let transfers = (0..<2).map { index in
                CliqueFixture.transfer(
                    "X", nonce: UInt64(2 * number + index), to: recipients[(3 * number + index) % 20])
            }
            try node.grow(by: letters[(number + 1) % 3], transfers)
        }
        let history = [Column.states, .stateHistory].reduce(0) { $0 + store.byteCount($1) }
        let all = (ChainStore.columns + [.consensus]).reduce(0) { $0 + store.byteCount($1) }
        #expect(all * 2 < (all - history) * (Self.isLong ? 3 : 4), "\(all) bytes, \(history) of them history")
        // 26 accounts, and no trace of the nodes of earlier blocks.
        #expect(store.count(.accounts) == 26 && store.count(.trieNodes) < 26)
        #expect(try #require(try node.chain.stateHead()).triesFrom >= UInt64(count - 128 - 63))
    }
}
