import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

@Suite("Keys to name in queries")
struct TargetStockTests {
    @Test func theyAreAtTheWantedDistanceAndEachIsNew() {
        var random = NodeRandom(seed: 1)
        var stock = TargetStock()
        var known: Set<PublicKey> = []
        for number in 0..<40 {
            let id = Sample.key(UInt64(number)).publicKey.nodeID
            for distance in [256, 253, 250, 247] {
                let target = stock.take(at: distance, from: id, random: &random)
                #expect(target.nodeID.logDistance(to: id) == distance)
                #expect(known.insert(target).inserted)
            }
        }
    }
}
