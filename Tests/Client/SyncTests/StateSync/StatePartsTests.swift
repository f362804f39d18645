import StarlingPrimitives
import StarlingStorage
import Testing

@testable import StarlingSync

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

    @Test func refetchedRangesAreMergedIntoTheQueueInKeyOrder() throws {
        let all = try (1...3).flatMap { try Self.singleSlots(0..<6, of: $0) }
        var parts = StateParts()
        // Later batches land before, between and after the queued ranges.
        for batch in [[9, 3, 14], [17, 0, 8, 4, 10, 5, 16], [15, 13, 12, 11, 7, 6, 2, 1]] {
            parts.add(batch.map { .slots(all[$0]) })
        }
        #expect(all.compactMap { _ in parts.takeSlots(bytes: 1 << 19) } == all.map { [$0] })
        #expect(parts.isEmpty)
    }

    /// Inserting them one by one would move more than a terabyte.
    @Test(.timeLimit(.minutes(1))) func theSlotsOfALargeReorgAreQueuedAtOnce() throws {
        let quarter = 65_536
        let before = try Self.singleSlots(0..<quarter, of: 1)
        let middle = try Self.singleSlots(0..<2 * quarter, of: 2)
        let after = try Self.singleSlots(0..<quarter, of: 3)
        var parts = StateParts()
        for slots in [before, after, middle] { parts.add(slots.map { .slots($0) }) }
        let isInKeyOrder = parts.slotRanges.elementsEqual(before + middle + after)
        #expect(isInKeyOrder)
    }

    private static func singleSlots(_ numbers: Range<Int>, of account: UInt8) throws -> [MissingSlots] {
        let slots = numbers.map { UInt256(UInt64($0)).bigEndian }.compactMap { HashRange($0, $0) }
        try #require(slots.count == numbers.count)
        return slots.map { MissingSlots(of: Hash32(filledWith: account), root: .zero, in: .zero, $0) }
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
