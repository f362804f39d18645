import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("A simulated user")
struct WorkloadAccountTests {
    @Test func aNonceThatIsDroppedDuringABatchIsSentBeforeItsRetries() {
        var random = NodeRandom(seed: 1)
        var account = WorkloadAccount(.generate(using: &random), node: 0, chainID: 1)
        let order = TransactionOrder(nonce: 0, recipient: Address(), tip: 1, maxFee: 1)
        func send(at now: Double) -> [UInt64] {
            _ = account.place(order, fork: .london)
            return account.takeBatch(at: now, isOver: false, fork: .london).map(\.transaction.nonce)
        }
        #expect(send(at: 0) == [0])
        _ = account.received([.accepted], at: 0)
        #expect(send(at: 1) == [1])
        account.resend(0, fork: .london)
        _ = account.received([.refused("account limit exceeded")], at: 1)
        #expect(send(at: 2) == [0])
    }
}
