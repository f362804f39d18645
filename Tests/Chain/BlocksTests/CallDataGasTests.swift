import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import Testing

@Suite("The gas for call data") struct CallDataGasTests {
    @Test func zerosAreCountedAtAnyOffsetAndBesideAnyByte() {
        let pattern = [UInt8](repeating: 0, count: 16) + (UInt8.min...UInt8.max).flatMap { [$0, 0, $0] }
        for skipped in 0...16 {
            let data = Array(pattern.dropFirst(skipped))
            let transaction = LegacyTransaction(nonce: 0, gasPrice: 1, gasLimit: 0, to: .zero, value: 0, data: data)
                .signed(by: DevAccounts.key(0), chainID: 1)
            let zeros = data.count { $0 == 0 }
            let expected = 21_000 + 16 * data.count - 12 * zeros
            #expect(transaction.intrinsicGas(at: .london) == UInt64(expected))
        }
    }
}
