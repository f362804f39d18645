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
        #expect(parts.stale.mapValues(\.count) == [large: 16] && parts.slotRanges.isEmpty)
        #expect(parts.storages.map(\.account) == [small])
    }

    @Test func aHugeStorageIsDownloadedInKeyOrder() throws {
        let (root, account) = (Hash32(filledWith: 1), Hash32(filledWith: 2))
        var parts = StateParts()
        parts.add([.slots(MissingSlots(of: account, root: root, in: root))])
        var leaves: [Hash32] = []
        // As in a contract of 60 million slots, each range is split three times.
        while let part = parts.takeSlots(bytes: 1 << 19)?.first {
            guard part.range.share > 0.001 else {
                leaves.append(part.range.first)
                continue
            }
            parts.add(part.range.split(into: 16).map { .slots(MissingSlots(of: account, root: root, in: root, $0)) })
            try #require(parts.slotCount <= 48)
        }
        #expect(leaves.count == 4_096 && leaves == leaves.sorted())
    }

    @Test func eachStaleAccountIsRequestedOnceWithAllItsSlots() {
        let (root, first, second) = (Hash32(filledWith: 1), Hash32(filledWith: 2), Hash32(filledWith: 3))
        let slots = HashRange.all.split(into: 2).map { MissingSlots(of: first, root: root, in: root, $0) }
        var parts = StateParts()
        parts.add(stale: [second: [], first: [slots[0]]])
        parts.add(stale: [first: [slots[1]]])
        let taken = (0..<3).compactMap { _ in parts.takeStale() }
        #expect(taken.map(\.account) == [first, second] && taken.map(\.slots) == [slots, []] && parts.isEmpty)
    }
}
