import Chain
import Primitives
import SansIO
import Storage
import Sync
import Testing

@Suite("Pivot selection")
struct StatePivotTests {
    private let now = Instant(unixSeconds: 1_760_000_000)

    /// - Parameter pivot: the block whose state is being fetched; nil if none was chosen.
    private func states(pivot: UInt64?) -> StateSync {
        var states = StateSync()
        states.downloader.begin(now: now)
        if let pivot {
            let block = BlockID(number: pivot, hash: .emptyTrieRoot)
            states.downloader.follow(StatePivot(block: block, root: .emptyTrieRoot), now: now)
        }
        return states
    }

    @Test("the pivot is eight blocks below the head, because peers may lack the newest blocks")
    func distance() {
        let states = states(pivot: nil)
        #expect(states.nextPivot(head: 1_000, target: 1_000) == 992)
        #expect(states.nextPivot(head: 5, target: 5) == 1)
        #expect(states.nextPivot(head: 0, target: 0) == nil)
    }

    @Test("no pivot is chosen while the head is far behind, because peers lack such old states")
    func nearTheTarget() {
        let states = states(pivot: nil)
        #expect(states.nextPivot(head: 1_024, target: 1_300) == nil)
        #expect(states.nextPivot(head: 1_292, target: 1_300) == 1_284)
        // The claimed blocks never arrive.
        #expect(states.nextPivot(head: 1_024, target: 1_000_000, age: .seconds(29)) == nil)
        #expect(states.nextPivot(head: 1_024, target: 1_000_000, age: .seconds(30)) == 1_016)
    }

    @Test("the pivot moves before peers prune its state after 128 blocks")
    func age() {
        var states = states(pivot: 992)
        #expect(states.nextPivot(head: 1_000, target: 1_000) == nil)
        #expect(states.nextPivot(head: 1_087, target: 1_087) == nil)
        #expect(states.nextPivot(head: 1_088, target: 1_088) == 1_080)
        states.choosePivot()
        #expect(states.nextPivot(head: 1_088, target: 1_088) == nil)
    }

    @Test("the pivot moves at once after a reorg, even while another one is being chosen")
    func left() {
        var states = states(pivot: 992)
        states.chainReturned(to: 992)
        #expect(states.nextPivot(head: 1_001, target: 1_001) == nil)
        states.chainReturned(to: 991)
        for isAgain in [true, false] {
            #expect(states.nextPivot(head: 1_001, target: 1_001) == 993)
            states.choosePivot()
            if isAgain { states.chainReturned(to: 999) }
            states.pivotChosen(nil, now: now)
        }
        #expect(states.nextPivot(head: 1_001, target: 1_001) == nil)
    }

    @Test func theInquiryMovesAtOnceAfterAReorg() {
        var states = StateSync()
        states.pivotChosen(
            StatePivot(block: BlockID(number: 992, hash: .emptyTrieRoot), root: .emptyTrieRoot), now: now)
        #expect(states.nextBlock(inquires: true, head: 1_001, target: 1_001, age: .zero) == nil)
        states.chainReturned(to: 991)
        #expect(states.nextBlock(inquires: true, head: 1_001, target: 1_001, age: .zero) == 993)
    }

    @Test func noPivotWithoutADownload() {
        var states = states(pivot: nil)
        states.downloader = StateDownloader()
        #expect(states.nextPivot(head: 1_000, target: 1_000) == nil)
    }
}
