import Primitives
import Storage
import Testing

@testable import Sync

@Suite("The missing parts of a state")
struct StatePartsTests {
    @Test func allPartsOfALargeStorageMoveToANewPivotTogether() throws {
        let (old, new) = (Hash32(filledWith: 1), Hash32(filledWith: 2))
        let (large, small) = (Hash32(filledWith: 3), Hash32(filledWith: 4))
        var parts = StateParts()
        parts.add(HashRange.all.split(into: 16).map { .slots(MissingSlots(of: large, root: old, in: old, $0)) })
        parts.add([.slots(MissingSlots(of: small, root: old, in: old))])
        parts.refreshLargeStorage(to: old)
        #expect(parts.stale.isEmpty)
        for _ in 0..<2 { parts.refreshLargeStorage(to: new) }
        #expect(parts.stale.mapValues(\.count) == [large: 16] && parts.slots.map(\.account) == [small])
    }
}
