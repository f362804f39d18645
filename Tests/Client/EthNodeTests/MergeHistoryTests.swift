import StarlingGenesis
import StarlingPrimitives
import Testing

@testable import StarlingEthNode

struct MergeHistoryTests {
    @Test("history before the merge is skipped on the public networks that have any")
    func mergeBlocks() throws {
        let blocks = try ["mainnet", "sepolia", "hoodi"].map { name in
            History.mergeBlock(ofGenesis: try #require(try NetworkDefinition.named(name).expected).hash)
        }
        #expect(blocks == [15_537_393, 1_450_409, 0])
    }
}
