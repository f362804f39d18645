import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Synchronization
import Testing

@testable import StarlingFuzzer

/// The bugs that can be injected into `Chief`.
private enum Flaw: Sendable {
    case none
    /// Every validator produces blocks, which are final instantly.
    case allLead
    case trapsAtRestart
    case stuckAtRestart
    case restless
    /// Waits 200 s after a restart.
    case slowAfterRestart
    /// Blocks older than an hour are invalid.
    case forgetful
}

private let isReleased = Atomic(false)

/// A consensus in which the first validator produces all blocks.
private struct Chief: ConsensusPlugin {
    typealias Message = NoMessages
    static let name = CapabilityName("chief", version: 1)

    struct Rules: ConsensusRules {
        let validators: GenesisValidators
        var flaw = Flaw.none
        var isFinalAtOnce: Bool { flaw == .allLead }

        func author(of header: Header) -> Address { header.beneficiary }

        func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
            BlockProducers(all: validators.accounts, next: validators.accounts, needed: validators.accounts.count)
        }

        func verify(_ header: Header, parent: ChainHead, chain: ChainStore, now: Instant) throws(ConsensusError)
            -> VerifiedHeader
        {
            let sealed = try SealedHeader(header)
            guard sealed.isSealedByAuthor, validators.contains(sealed.author),
                flaw != .forgetful || now.unixSeconds < header.timestamp + 3600
            else { throw .brokenRule(.timestamp) }
            try validators.check(sealed, parent: parent, now: now)
            return VerifiedHeader(author: sealed.author)
        }
    }

    var rules: Rules
    var chain = ChainPort()
    let key: PrivateKey?

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title) else { return nil }
        (rules, self.key) = (Rules(validators: validators), key)
    }

    static func with(_ flaw: Flaw) -> EngineUnderTest {
        var engine = EngineUnderTest(Self.self)
        engine.driver = { genesis, key in
            var driver = Chief(genesis: genesis, key: key)
            driver?.rules.flaw = flaw
            return driver
        }
        return engine
    }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        if rules.flaw == .trapsAtRestart { _ = 0 - chain.head.number }
        while rules.flaw == .stuckAtRestart, chain.head.number > 0, !isReleased.load(ordering: .relaxed) {}
        node.deadline = node.now + .seconds(rules.flaw == .slowAfterRestart && chain.head.number > 0 ? 200 : 1)
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        node.deadline = rules.flaw == .restless ? node.now : node.now + .seconds(1)
        guard let author = key?.publicKey.address, rules.flaw != .restless else { return }
        let turn = rules.flaw == .allLead && chain.head.number > 0 && node.peers.count < 3
        guard author == rules.validators.accounts[0] || turn else { return }
        chain.build(
            BlockDraft(parent: chain.head.hash, timestamp: node.unixTime.unixSeconds, author: author, content: nil))
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        if case .built(let built, _) = response, let key { chain.commit(built.block.sealed(by: key)) }
    }
}

@Suite("Fuzzer results; Tests/Mistakes injects fifty more bugs")
struct VerdictTests {
    private func verdict(_ flaw: Flaw, schedules: Int = 400) -> ConsensusVerdict {
        var plan = ConsensusVerdict.Plan()
        (plan.schedules, plan.sizes) = (schedules, [])
        return ConsensusVerdict(of: Chief.with(flaw), plan)
    }

    @Test(arguments: [QBFT.self, Clique.self] as [any ConsensusPlugin.Type])
    func builtInEnginesPass(consensus: any ConsensusPlugin.Type) throws {
        let verdict = ConsensusVerdict(of: consensus, schedules: 150)
        #expect(verdict.holds, "\(verdict)")
        #expect(verdict.hasFinalBlocks == (consensus == QBFT.self))
        #expect(verdict.tally.schedules == 150 && verdict.tally.forgeries > 100 && verdict.recovery != nil)
    }

    @Test func anInterruptedSearchKeepsItsReportAndIsInconclusive() {
        final class Flag: Sendable { let isSet = Atomic(false) }
        let flag = Flag()
        var plan = ConsensusVerdict.Plan()
        plan.isInterrupted = { flag.isSet.load(ordering: .relaxed) }
        let verdict = ConsensusVerdict(of: EngineUnderTest(Clique.self), plan) { _, _ in
            flag.isSet.store(true, ordering: .relaxed)
        }
        #expect(verdict.holds && verdict.wasInterrupted && !verdict.isConclusive && verdict.paces.count == 1)
        let report = "\(verdict)"
        #expect(report.hasPrefix("clique is inconclusive: 32 schedules") && report.contains("Interrupted"), "\(report)")
    }

    @Test func theRequiredSchedulesRunAfterTheTimeIsUp() {
        var plan = ConsensusVerdict.Plan()
        (plan.time, plan.requiredSchedules, plan.sizes) = (.zero, 64, [])
        #expect(ConsensusVerdict(of: EngineUnderTest(Clique.self), plan).tally.schedules == 64)
    }

    @Test func theSameSeedGivesTheSameReport() {
        let reports = [UInt64(1), 1, 2].map { "\(ConsensusVerdict(of: Clique.self, schedules: 100, seed: $0))" }
        #expect(reports[0] == reports[1] && reports[0] != reports[2])
    }

    @Test func measuredPerformanceMatchesTheProtocol() throws {
        let pace = try #require(ConsensusVerdict(of: QBFT.self, schedules: 0).paces.first)
        let (interval, finality) = (try #require(pace.interval), try #require(pace.finality))
        #expect(pace.validators == 4 && pace.blocks == 100)
        #expect((.milliseconds(950) ... .milliseconds(1050)).contains(interval.p50))
        // Three steps on links of 20 to 80 ms.
        #expect(finality.p50 > .milliseconds(60) && finality.max < .milliseconds(270))
        // A proposal, all-to-all prepares and commits, and the block for validators that haven't committed it.
        #expect((27...30).contains(pace.messages))
    }

    @Test func aConflictIsMinimizedChartedAndReproduced() throws {
        let failure = try #require(verdict(.allLead).failures.first)
        #expect(failure.kind == .conflict && failure.steps.count <= 3, "\(failure.steps)")
        #expect(failure.chart.split(separator: "\n").count { $0.contains("★") && $0.contains("is final") } >= 2)
        let again = try ConsensusVerdict.repeat(failure.options[1], with: Chief.with(.allLead)).failure
        #expect(again?.finding == failure.finding)
        #expect(try ConsensusVerdict.repeat(failure.options[1], with: Chief.with(.none)).failure == nil)
    }

    @Test func aTrapIsAFailure() throws {
        let failure = try #require(verdict(.trapsAtRestart).failures.first)
        #expect(
            failure.kind == .trap && failure.steps.count == 3 && failure.steps[1].hasSuffix("is stopped."),
            "\(failure.steps)")
    }

    @Test func aHangIsAFailure() throws {
        let schedule = try #require(Schedule("4 heal=3000; crash B 2500-2600"))
        let trial = Trial(schedule, Committee(Chief.with(.stuckAtRestart), validators: 4), Trial.Options())
        trial.limits.seconds = 1
        defer { isReleased.store(true, ordering: .relaxed) }
        #expect(trial.run().finding?.kind == .endless)
    }

    @Test func restartsDoNotExtendTheLivenessBound() throws {
        let schedule = "4 heal=3000; crash A 1500-1600; power A 2500-2600"
        let failure = try ConsensusVerdict.repeat(schedule, with: Chief.with(.slowAfterRestart)).failure
        #expect(failure?.kind == .standstill)
        #expect(try ConsensusVerdict.repeat(schedule, with: Chief.with(.none)).failure == nil)
    }

    @Test(arguments: [(Flaw.restless, ConsensusVerdict.Failure.Kind.cost), (.forgetful, .disagreement)])
    fileprivate func bugsFoundWithoutFaults(flaw: Flaw, kind: ConsensusVerdict.Failure.Kind) {
        #expect(verdict(flaw, schedules: 0).failures.map(\.kind) == [kind])
    }
}
