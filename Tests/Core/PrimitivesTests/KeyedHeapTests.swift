import HeapModule
import Testing

@testable import StarlingSansIO

@Suite struct KeyedHeapTests {
    /// With few ranks, keys tie, and return to ranks whose replaced entries are still in the heap.
    @Test(arguments: [3, 1_000_000])
    func agreesWithADictionaryAndStaysBounded(rankCount: Int) {
        var random = NodeRandom(seed: 7)
        var heap = KeyedHeap<Int, Int>()
        var model: [Int: Int] = [:]
        func set(_ key: Int, to rank: Int?) {
            heap.set(key, to: rank)
            model[key] = rank
            let lowest = model.min { ($0.value, $0.key) < ($1.value, $1.key) }
            #expect(heap.lowest?.key == lowest?.key)
            #expect(heap.lowest?.rank == lowest?.value)
            #expect(heap.lowestRank == lowest?.value)
            #expect(heap.ranks == model)
            #expect(heap.heap.count <= max(64, 2 * model.count))
        }
        for _ in 0..<3000 {
            let key = Int.random(in: 0..<100, using: &random)
            set(key, to: Bool.random(using: &random) ? Int.random(in: 0..<rankCount, using: &random) : nil)
        }
        for key in model.keys.sorted() { set(key, to: nil) }
    }
}
