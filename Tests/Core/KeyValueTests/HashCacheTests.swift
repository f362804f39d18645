import StarlingKeyValue
import StarlingPrimitives
import Testing

struct HashCacheTests {
    @Test func aHashCacheKeepsUsedEntriesWithinItsLimit() {
        let cache = HashCache<UInt64>(maxBytes: 20_000)
        for number in 0..<100 as Range<UInt64> {
            cache.insert(number, bytes: 1_000, for: UInt256(number).bigEndian)
            #expect(cache[.zero] == 0)
        }
        #expect((1..<80 as Range<UInt64>).allSatisfy { cache[UInt256($0).bigEndian] == nil })
        #expect(cache[UInt256(99).bigEndian] == 99)
    }

    @Test func replacingAnEntryEvictsNoOthers() {
        let cache = HashCache<Int>(maxBytes: 20_000)
        cache.insert(0, bytes: 1_000, for: .zero)
        for number in 1...100 { cache.insert(number, bytes: 1_000, for: UInt256(1).bigEndian) }
        #expect(cache[.zero] == 0 && cache[UInt256(1).bigEndian] == 100)
    }
}
