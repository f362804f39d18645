import Primitives
import SansIO
import Testing

struct SortingTests {
    @Test(arguments: [0, 1, 2, 3, 100, 5_000])
    func matchesTheStandardStableSort(count: Int) {
        var random = NodeRandom(seed: 1)
        let items = (0..<count).map { (key: random.next() % 16, label: "\($0)") }
        var expected = items
        expected.sort { $0.key < $1.key }
        let (labels, keys) = (items.sorted { $0.key < $1.key }.map(\.label), items.lazy.map(\.key).sorted())
        #expect(labels == expected.map(\.label))
        #expect(keys == expected.map(\.key))
    }
}
