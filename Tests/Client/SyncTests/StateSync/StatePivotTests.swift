import Chain
import Primitives
import SansIO
import Storage
import Sync
import Testing

@Suite("The block whose state is fetched")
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

    @Test("it is eight blocks below the head, of which peers may not have the newest")
    func distance() {
        let states = states(pivot: nil)
        #expect(states.nextPivot(head: 1_000, target: 1_000) == 992)
        #expect(states.nextPivot(head: 5, target: 5) == 1)
        #expect(states.nextPivot(head: 0, target: 0) == nil)
    }

    @Test("none is chosen while the head is far from the newest block: peers don't have such old states")
    func nearTheTarget() {
        let states = states(pivot: nil)
        #expect(states.nextPivot(head: 1_024, target: 1_300) == nil)
        #expect(states.nextPivot(head: 1_292, target: 1_300) == 1_284)
        // Nothing has come of what peers say.
        #expect(states.nextPivot(head: 1_024, target: 1_000_000, age: .seconds(29)) == nil)
        #expect(states.nextPivot(head: 1_024, target: 1_000_000, age: .seconds(30)) == 1_016)
    }

    @Test("it is replaced before peers forget its state, after 128 blocks")
    func age() {
        var states = states(pivot: 992)
        #expect(states.nextPivot(head: 1_000, target: 1_000) == nil)
        #expect(states.nextPivot(head: 1_087, target: 1_087) == nil)
        #expect(states.nextPivot(head: 1_088, target: 1_088) == 1_080)
        states.choosePivot()
        #expect(states.nextPivot(head: 1_088, target: 1_088) == nil)
    }

    @Test("it is replaced at once if the chain leaves it, also while another one is being chosen")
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

    @Test func nothingIsChosenWithoutNeed() {
        var states = states(pivot: nil)
        states.downloader = StateDownloader()
        #expect(states.nextPivot(head: 1_000, target: 1_000) == nil)
    }
}
