import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("The sync planner")
struct SyncPlanTests {
    /// A node reduced to its cursors, which does exactly what the plan says, one step a second.
    private struct Model {
        var facts = SyncFacts()
        /// The trusted block.
        var top: UInt64
        /// The oldest block that peers have; nil without peers.
        var offered: UInt64?
        var servesState: Bool
        private(set) var plan = SyncPlan()
        private var clocks = SyncClocks()
        private var bodiesFrom: UInt64 = 0
        private var now = Instant(unixSeconds: 1_760_000_000)

        init(_ random: inout NodeRandom) {
            facts.mayDownloadState = Int.random(in: 0..<4, using: &random) > 0
            facts.isExecuting = facts.mayDownloadState || Bool.random(using: &random)
            facts.historyFloor = [0, 0, 700].randomElement(using: &random) ?? 0
            facts.head = [0, 50, 1_000].randomElement(using: &random) ?? 0
            if facts.mayDownloadState { facts.gaps.insert(1..<max(1, facts.head / 2)) }
            top = facts.head + UInt64.random(in: 1...3_000, using: &random)
            (offered, servesState) = (nil, false)
            changePeers(&random)
        }

        mutating func changePeers(_ random: inout NodeRandom) {
            offered = [nil, 0, 0, top / 2, top - min(top, 128)].randomElement(using: &random) ?? nil
            servesState = Int.random(in: 0..<4, using: &random) > 0
        }

        mutating func restart() {
            (clocks, bodiesFrom, facts.isStateOffered) = (SyncClocks(), 0, false)
            if case .downloading = facts.state { facts.state = .unfinished }
        }

        /// A reorganization below the state's history.
        mutating func reorganize() {
            if facts.isExecuting, let block = facts.stateBlock, block > 0 { facts.state = .unreachable(block) }
        }

        private func isOffered(_ block: UInt64) -> Bool { offered.map { block >= $0 } ?? false }

        mutating func step() {
            now = now + .seconds(1)
            (facts.proven, facts.oldestOffered, facts.hasStatePeers) = (top, offered, offered != nil)
            facts.linked = facts.head < top ? top : nil
            facts.firstMissingBody = max(facts.head + 1, bodiesFrom)
            clocks.update(facts, now: now)
            plan = SyncPlan(facts, clocks)
            bodiesFrom = max(bodiesFrom, plan.bodiesFrom)
            moveHead()
            moveState()
            if let newest = plan.backfill.last, isOffered(newest) {
                facts.gaps.remove(
                    (max(offered ?? 0, newest - min(newest, 200))..<newest + 1).clamped(to: plan.backfill))
            }
        }

        private mutating func moveHead() {
            guard facts.head < top else { return }
            let old = facts.head
            if bodiesFrom > old + 1 {
                facts.head = min(top, bodiesFrom - 1)
                facts.gaps.insert(old + 1..<facts.head + 1)
                if facts.state == .atHead, facts.isExecuting { facts.state = .behind(old) }
            } else if isOffered(old + 1) {
                facts.head = min(top, old + 200)
            }
        }

        private mutating func moveState() {
            let isServed = servesState && offered != nil && top - facts.head <= 8
            facts.isStateOffered = plan.state == .inquire && isServed
            if case .download = plan.state { facts.state = .downloading(progress: 0) }
            switch facts.state {
            case .downloading(let progress, _) where isServed:
                facts.state =
                    progress < 5
                    ? .downloading(progress: progress + 1)
                    : .behind(facts.head - min(facts.head, 8))
            case .behind(let block), .awaitingBlock(let block):
                let isMissing = facts.gaps.ranges.contains { $0.contains(block + 1) } && !isOffered(block + 1)
                facts.state =
                    isMissing ? .awaitingBlock(block) : block + 50 >= facts.head ? .atHead : .behind(block + 50)
            default: break
            }
        }

        /// Whether an obstacle is what the model's peers and options really cause.
        func isTrue(_ obstacle: SyncStatus.Obstacle) -> Bool {
            switch obstacle {
            case .noPeers: offered == nil
            case .pruned(let block, let oldest):
                oldest == offered && block < oldest
                    && (!facts.mayDownloadState || !servesState || facts.head < block + 8)
            case .stateNotServed: !servesState
            case .stateUnreachable: !facts.mayDownloadState
            case .notDelivered, .noStatePeers, .noRepairMethod, .localWork, .failure, .diskLow: false
            }
        }
    }

    @Test func everyRunReachesTheHeadOrNamesATrueObstacle() throws {
        var (synced, stalled) = (0, 0)
        for seed in 1...300 as ClosedRange<UInt64> {
            var random = NodeRandom(seed: seed, stream: 0)
            var model = Model(&random)
            for _ in 0..<6 {
                for _ in 0..<Int.random(in: 0..<15, using: &random) { model.step() }
                switch Int.random(in: 0..<4, using: &random) {
                case 0: model.top += UInt64.random(in: 1...600, using: &random)
                case 1: model.changePeers(&random)
                case 2: model.restart()
                default: model.reorganize()
                }
            }
            for _ in 0..<220 { model.step() }
            let (facts, status) = (model.facts, model.plan.status)
            guard status.stage != nil else {
                #expect(facts.head == model.top && facts.state == .atHead, "seed \(seed)")
                #expect(facts.gaps.end <= max(model.offered ?? 0, facts.historyFloor), "seed \(seed)")
                synced += 1
                continue
            }
            let obstacle = try #require(status.obstacle, "seed \(seed): \(facts)")
            #expect(model.isTrue(obstacle) && status.warning != nil, "seed \(seed): \(obstacle), \(facts)")
            stalled += 1
        }
        #expect(synced > 100 && stalled > 30)
    }

    @Test(arguments: [false, true]) func aStalledStateDownloadHoldsBackOnlyANodeThatExecutes(isExecuting: Bool) {
        var facts = SyncFacts()
        facts.isExecuting = isExecuting
        var status = SyncPlan(facts, SyncClocks()).status
        (status.stage, status.obstacle) = (.state, .stateNotServed)
        #expect(status.isBehind == isExecuting)
        status.stage = .bodies
        #expect(status.isBehind)
    }

    @Test func theStatusHasTheProgressOfTheCurrentStage() {
        var facts = SyncFacts()
        (facts.head, facts.state, facts.target) = (100, .behind(40), 500)
        facts.gaps.insert(1..<31)
        var status: SyncStatus { SyncPlan(facts, SyncClocks()).status }
        #expect(status.progress == DownloadProgress(current: 100, target: 500) && status.history == nil)
        facts.target = nil
        #expect(status.progress == DownloadProgress(current: 40, target: 100) && status.history == nil)
        facts.state = .atHead
        #expect(status.progress == nil && status.history == DownloadProgress(current: 70, target: 100))
    }

    @Test func backfillCountsAsSyncingOnlyUntilTheNodeHasAllHistoryOnOffer() {
        var (facts, clocks, now) = (SyncFacts(), SyncClocks(), Instant(unixSeconds: 1_760_000_000))
        facts.head = 300
        facts.gaps.insert(1..<100)
        func isSyncing(offered: UInt64?, after seconds: Int = 1) -> Bool {
            (facts.oldestOffered, now) = (offered, now + .seconds(seconds))
            clocks.update(facts, now: now)
            let status = SyncPlan(facts, clocks).status
            return status.history != nil && !status.isBackfillResumed
        }
        #expect([50, 100, 0, nil].map { isSyncing(offered: $0) } == [true, false, false, false])
        // A new gap, which a peer claims to have and never delivers.
        facts.gaps.insert(200..<250)
        #expect([1, 59, 1].map { isSyncing(offered: 0, after: $0) } == [true, true, false])
    }

    @Test(arguments: [(9_001, 900), (9_900, nil)] as [(UInt64, UInt64?)])
    func backfillPausesOnALowDiskAndNamesAHistoryThatFits(gapEnd: UInt64, fitting: UInt64?) throws {
        var facts = SyncFacts()
        facts.head = 10_000
        facts.oldestOffered = 0
        facts.gaps.insert(1..<gapEnd)
        #expect(SyncPlan(facts, SyncClocks()).backfill == 1..<gapEnd)
        facts.isDiskLow = true
        var clocks = SyncClocks()
        for second: UInt64 in [0, 600] {
            clocks.update(facts, now: Instant(unixSeconds: second))
            let plan = SyncPlan(facts, clocks)
            #expect(plan.backfill.isEmpty)
            #expect(plan.peerNeed == .none)
            #expect(plan.status.obstacle == .diskLow(fittingHistory: fitting))
            #expect(!plan.status.isHeadStalled)
        }
        facts.historyFloor = facts.head + 1 - (fitting ?? 1)
        #expect(SyncPlan(facts, clocks).status.warning == nil)
    }

    @Test func theHistoryThatFitsCountsTheBlocksBelowARecentGap() {
        var facts = SyncFacts()
        facts.head = 10_000
        facts.historyStart = 1_001
        facts.isDiskLow = true
        for gap: Range<UInt64> in [1..<2_001, 8_801..<9_801] { facts.gaps.insert(gap) }
        #expect(SyncPlan(facts, SyncClocks()).status.obstacle == .diskLow(fittingHistory: 6_300))
    }

    @Test func aStarvedStateDownloadNamesTheDiskThatPausesItsFallback() {
        var facts = SyncFacts()
        facts.head = 1_000
        facts.pivot = 990
        facts.state = .downloading(progress: 0)
        facts.oldestOffered = 0
        facts.gaps.insert(1..<500)
        facts.isDiskLow = true
        var clocks = SyncClocks()
        clocks.update(facts, now: Instant(unixSeconds: 0))
        #expect(SyncPlan(facts, clocks).status.obstacle == nil)
        clocks.update(facts, now: Instant(unixSeconds: 600))
        #expect(SyncPlan(facts, clocks).status.obstacle == .diskLow(fittingHistory: nil))
    }

    @Test func thePlanNamesThePeersThatItNeeds() {
        var (facts, clocks) = (SyncFacts(), SyncClocks())
        (facts.linked, facts.proven, facts.oldestOffered) = (1_000, 1_000, 500)
        #expect(SyncPlan(facts, clocks).peerNeed == .none)
        facts.mayDownloadState = true
        #expect(SyncPlan(facts, clocks).peerNeed == .stateServers)
        facts.mayDownloadState = false
        for second: UInt64 in [0, 60] { clocks.update(facts, now: Instant(unixSeconds: second)) }
        #expect(SyncPlan(facts, clocks).peerNeed == .others)
    }

    @Test func aClaimAloneNeverDiscardsTheState() {
        var facts = SyncFacts()
        (facts.mayDownloadState, facts.hasStatePeers, facts.oldestOffered) = (true, true, 9_000)
        (facts.head, facts.proven, facts.state) = (10_000, 10_000, .awaitingBlock(8_000))
        var clocks = SyncClocks()
        let start = Instant(unixSeconds: 1_760_000_000)
        for now in [start, start + .seconds(600)] { clocks.update(facts, now: now) }
        #expect(SyncPlan(facts, clocks).state == .inquire)
        facts.isStateOffered = true
        #expect(SyncPlan(facts, clocks).state == .download(keepsState: true))
    }
}
