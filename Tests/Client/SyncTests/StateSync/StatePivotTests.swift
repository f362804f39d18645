import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("Pivot selection")
struct StatePivotTests {
    private let now = Instant(unixSeconds: 1_760_000_000)

    private func next(after pivot: UInt64?, head: UInt64, target: UInt64? = nil, age: Duration = .zero) -> UInt64? {
        var choice = PivotChoice()
        return choice.next(after: pivot, head: head, target: target ?? head, age: age)
    }

    @Test("the pivot is eight blocks below the head, because peers may lack the newest blocks")
    func distance() {
        #expect(next(after: nil, head: 1_000) == 992)
        #expect(next(after: nil, head: 5) == 1)
        #expect(next(after: nil, head: 0) == nil)
    }

    @Test("no pivot is chosen while the head is far behind, because peers lack such old states")
    func nearTheTarget() {
        #expect(next(after: nil, head: 1_024, target: 1_300) == nil)
        #expect(next(after: nil, head: 1_292, target: 1_300) == 1_284)
        // The claimed blocks never arrive.
        #expect(next(after: nil, head: 1_024, target: 1_000_000, age: .seconds(29)) == nil)
        #expect(next(after: nil, head: 1_024, target: 1_000_000, age: .seconds(30)) == 1_016)
    }

    @Test("the pivot moves before peers prune its state after 128 blocks")
    func age() {
        var choice = PivotChoice()
        let numbers = [1_000, 1_087, 1_088, 1_088].map { choice.next(after: 992, head: $0, target: $0) }
        #expect(numbers == [nil, nil, 1_080, nil])
    }

    @Test("the pivot moves at once after a reorg, even while another one is being chosen")
    func left() {
        var choice = PivotChoice()
        func next() -> UInt64? { choice.next(after: 992, head: 1_001, target: 1_001) }
        choice.chainReturned(to: 992, current: 992)
        #expect(next() == nil)
        choice.chainReturned(to: 991, current: 992)
        for isAgain in [true, false] {
            #expect(next() == 993)
            if isAgain { choice.chainReturned(to: 999, current: 992) }
            choice.chosen()
        }
        #expect(next() == nil)
    }

    @Test func theInquiryMovesAtOnceAfterAReorg() {
        var downloads = Downloads.idle
        func next() -> UInt64? { downloads.nextPivot(inquires: true, head: 1_001, target: 1_001, age: .zero) }
        downloads.pivotChosen(
            StatePivot(block: BlockID(number: 992, hash: .emptyTrieRoot), root: .emptyTrieRoot), now: now)
        #expect(next() == nil)
        downloads.chainReturned(to: 991)
        #expect(next() == 993)
    }

    @Test func noPivotWithoutADownload() {
        var downloads = Downloads.idle
        #expect(downloads.nextPivot(inquires: false, head: 1_000, target: 1_000, age: .zero) == nil)
    }
}
