import StarlingAdmission
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Testing

@testable import StarlingEthNode

@Suite("Health checks and false alarms")
struct HealthCheckTests {
    /// A validator whose partner is down, on a QBFT chain whose head is new.
    private func idleValidator() throws -> Stage {
        var genesis = try Forge.genesis()
        QBFT.configure(&genesis, producers: try (0..<2).map { try Stage.key($0).publicKey.address }.sorted(), period: 1)
        genesis.config.sections["qbft"]?.numbers["emptyblockperiodseconds"] = 600
        genesis.timestamp = Stage.start.unixSeconds
        return try Stage(genesis, signer: try Stage.key(0))
    }

    /// Lets time pass, and returns the reasons of the health check and the warnings that contain `word`.
    private func check(_ stage: inout Stage, _ watch: inout Standstill, after seconds: Int, _ word: String = "stalled")
        throws -> (reasons: [String], warnings: [String])
    {
        stage.run(for: .seconds(seconds))
        let node = stage.node.snapshot(now: stage.now)
        let chain = try #require(node.chain)
        var facts = Standstill.Facts(node, chain, stage.node.configuration)
        facts.signers = Standstill.Signers(count: 2, includesSealer: true, next: [], needed: 2)
        return (
            HealthCheck(node, chain, now: node.unixTime).reasons,
            watch.warnings(facts, now: stage.now).filter { $0.contains(word) }
        )
    }

    @Test(arguments: [false, true]) func anIdleChainIsOverdueAMinuteAfterABlockIsDue(byTransaction: Bool) throws {
        var stage = try idleValidator()
        var watch = Standstill()
        for seconds in [0, byTransaction ? 300 : 600] { #expect(try check(&stage, &watch, after: seconds) == ([], [])) }
        if byTransaction { stage.submit(try Forge.transfer(0), ticket: 1) }
        #expect(try check(&stage, &watch, after: 55).warnings == [])
        let late = try check(&stage, &watch, after: 10)
        #expect(late.reasons.first?.hasSuffix("at most \(byTransaction ? 360 : 660) s allowed") == true)
        #expect(late.warnings.count == 1)
    }

    @Test(arguments: [false, true]) func aStalledTransactionFailsTheCheckUnlessItMayRunLong(mayRunLong: Bool) throws {
        var genesis = try Forge.genesis()
        genesis.gasLimit = 1_000_000_000
        let forge = try Forge(genesis, blocks: 10, from: 20)
        var stage = try Stage(genesis)
        try stage.join(1, sharing: [Stage.eth68])
        let transaction = LegacyTransaction(
            nonce: 0, gasPrice: 2_000_000_000, gasLimit: mayRunLong ? 100_000_000 : 21_000, to: Address(), value: 1)
        stage.submit(transaction.signed(by: try Forge.signer(), chainID: 7), ticket: 1)
        for (block, head) in zip(forge.blocks, forge.heads) {
            stage.run(for: .seconds(4))
            stage.say(.newBlock(block, totalDifficulty: head.totalDifficulty), by: 1)
        }
        var watch = Standstill()
        let result = try check(&stage, &watch, after: 1, "left it out")
        #expect(result.warnings.map { $0.contains("runs too long") } == [mayRunLong])
        #expect(result.reasons == (mayRunLong ? [] : result.warnings))
    }

    @Test func theEnginesMetricsAreExported() throws {
        var stage = try idleValidator()
        func margin() -> Double? {
            stage.node.snapshot(now: stage.now).metrics.first { $0.name == "qbft_quorum_margin" }?.value
        }
        #expect(margin() == 0)
        stage.run(for: .seconds(610))
        #expect(margin() == -1)
    }

    @Test func aCredentialIsReportedBeforeAndAfterItExpires() throws {
        let key = try Stage.key(0)
        let voucher = StakeVoucher(
            for: key.publicKey.address, network: .zero, expiry: Stage.start.unixSeconds + 30, by: key)
        var stage = try Stage(Forge.genesis()) {
            $0.node.admission = AdmissionOptions(policy: AdmissionRules(), credential: .voucher(voucher))
        }
        var watch = Standstill()
        let before = try check(&stage, &watch, after: 0, "credential expires")
        #expect(before.warnings.count == 1 && !before.reasons.contains { $0.contains("expired") })
        let after = try check(&stage, &watch, after: 30, "credential expired")
        #expect(after.warnings.count == 1 && after.reasons.contains { $0.contains("expired") })
        var distant = Standstill.Facts()
        distant.credentialExpiry = 15 * 86_400
        #expect(watch.warnings(distant, now: stage.now) == [])
    }

    @Test func aScheduledLaunchCausesNoWarning() {
        var facts = Standstill.Facts()
        facts.peerCount = 1
        facts.period = 1
        facts.headTimestamp = 1_000
        facts.signers = Standstill.Signers(count: 2, includesSealer: false, next: [], needed: 2)
        var watch = Standstill()
        let first = (0...UInt64(2_000)).first { second in
            facts.unixTime = second
            return !watch.warnings(facts, now: Instant(unixSeconds: second)).isEmpty
        }
        #expect(first == 1_059)
        // A timestamp in milliseconds is still reported.
        facts.headTimestamp = 1_760_000_000_000
        #expect(watch.warnings(facts, now: Instant(unixSeconds: 2_000)).count == 1)
    }

    @Test func aLargeBlockExplainsDelaysForTwoMinutes() {
        var clock = BlockClock()
        clock.note(gasUsed: 30_000_000, unixTime: Instant(unixSeconds: 1_000))
        var header = Header()
        header.timestamp = 1_100
        let samples = [1_090, 1_119, 1_120].map {
            clock.sample(header, isPrompt: true, unixTime: Instant(unixSeconds: $0))
        }
        #expect(samples == [.seconds(10), nil, .seconds(-20)])
    }

    @Test func slowRoundsAndHeavyBlocksAreNoClockDifference() throws {
        var header = try Forge.genesis().header(stateRoot: .zero)
        /// Each block takes 20 s from its timestamp to its arrival.
        func samples(skew: Int, isPrompt: Bool = false) -> [Duration] {
            var clock = BlockClock()
            return (1...UInt64(3)).compactMap { number in
                header.number = number
                header.timestamp = 1_000 + 20 * number
                return clock.sample(
                    header, isPrompt: isPrompt, unixTime: Instant(unixSeconds: header.timestamp) + .seconds(20 + skew))
            }
        }
        #expect(samples(skew: 0) == [.zero, .zero])
        #expect(samples(skew: 60).last == .seconds(-60))
        #expect(samples(skew: -60).last == .seconds(40))
        header.gasUsed = 30_000_000
        #expect(samples(skew: 0, isPrompt: true) == [])
    }
}
