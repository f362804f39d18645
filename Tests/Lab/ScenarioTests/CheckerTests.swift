import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingFaults
import StarlingKeyValue
import StarlingNodeCore
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Checkers of every run: penalties, peer addresses, agreement, and what is too short to judge")
struct CheckerTests {
    private static let id = NodeID(filledBy: { $0[0] = 1 })

    private static func report(_ text: String, seed: UInt64 = 1) throws -> Report {
        let run = try ScenarioRun(try ScenarioFileTests.parse(text), seed: seed, crypto: .plain)
        try run.run()
        return run.report(realSeconds: 1)
    }

    // MARK: Penalties

    private static func penalties(_ events: [PeerEvent]) -> PenaltyCheck {
        var penalties = PenaltyCheck()
        for (second, event) in events.enumerated() {
            penalties.note(event, by: 3, of: 7, .standard, at: Double(second))
        }
        return penalties
    }

    @Test func aFactIsAViolationAndAJudgementIsNot() {
        let judged = Self.penalties([.offence(Self.id, .requestTimeout, score: 8)])
        #expect(judged.facts == 0 && judged.ended == 0 && judged.charges == ["requestTimeout": 1])
        let charged = Self.penalties([
            .offence(Self.id, .spam, score: 100), .offence(Self.id, .protocolBreach, score: 100),
            .offence(Self.id, .malformedMessage, score: 200),
        ])
        #expect(charged.facts == 2)
        #expect(charged.firstFact?.description == "node4 penalizes node8 for protocolBreach at 1 s")
    }

    @Test(
        "a session is ended for an offence, or for another reason",
        arguments: [
            ([PeerEvent.offence(id, .spam, score: 100), .disconnected(id, .local(.subprotocolError))], 1),
            // It was spared at first.
            (
                [
                    .offence(id, .spam, score: 100), .spared(id, .spam, score: 100),
                    .disconnected(id, .local(.uselessPeer)),
                ], 1
            ),
            ([.disconnected(id, .protocolError(.corruptCompression))], 1),
            ([.offence(id, .requestTimeout, score: 8), .rotated(id), .disconnected(id, .local(.uselessPeer))], 0),
            ([.offence(id, .requestTimeout, score: 8), .disconnected(id, .local(.tooManyPeers))], 0),
            // Nothing was held against it.
            ([.disconnected(id, .local(.uselessPeer))], 0),
            ([.offence(id, .requestTimeout, score: 8), .disconnected(id, .timeout(.idle))], 0),
            ([.offence(id, .requestTimeout, score: 8), .disconnected(id, .remote(.uselessPeer))], 0),
        ])
    func ends(_ events: [PeerEvent], _ count: Int) {
        let penalties = Self.penalties(events)
        #expect(penalties.ended == count && (penalties.firstEnded == nil) == (count == 0), "\(events)")
    }

    @Test func theVerdictNamesWhoChargesWhom() throws {
        let run = try ScenarioRun(
            try ScenarioFileTests.parse("{ \(ScenarioRunTests.steady) }"), seed: 1, crypto: .plain)
        run.machine.watch.invariants.penalties = Self.penalties([
            .offence(Self.id, .protocolBreach, score: 100), .disconnected(Self.id, .local(.subprotocolError)),
        ])
        try run.run()
        let report = run.report(realSeconds: 1)
        let failed = report.verdicts.filter { $0.outcome == .fails }
        #expect(
            failed.map(\.name) == [
                "no honest node penalizes another for a protocol violation",
                "no honest node records an offence against another",
                "no honest node disconnects another for an offence",
            ])
        #expect(failed.allSatisfy { $0.found.contains("node4 penalizes node8 for protocolBreach") })
        #expect(report.exitCode == 3 && report.offencesAmongHonest["protocolBreach"] == 1)
    }

    // MARK: Peer addresses

    @Test func whoWasReachedIsNotDialedElsewhere() {
        let (here, there) = (Endpoint(ip: .v4(1), port: 1), Endpoint(ip: .v4(2), port: 2))
        func dial(_ endpoint: Endpoint) -> PeerEvent { .dialing(Self.id, endpoint, .discovered) }
        var addressCheck = AddressCheck()
        func note(_ events: [PeerEvent]) { for event in events { addressCheck.note(event, by: 3, of: 7, at: here, 5) } }
        // Who knows nothing better may try it; who was dialed by the other knows nothing of the address.
        note([dial(there), .connected(Self.id, isInbound: true), dial(there)])
        #expect(addressCheck.count == 0)
        note([dial(here), .connected(Self.id, isInbound: false), dial(here)])
        #expect(addressCheck.count == 0)
        note([dial(there)])
        #expect(addressCheck.count == 1 && addressCheck.first?.description.contains("node4 dials node8") == true)
        addressCheck.restarted(3)
        note([dial(there)])
        #expect(addressCheck.count == 1)
    }

    // MARK: Agreement

    /// A chain store that has these blocks.
    private static func chain(_ blocks: [UInt8], final: Int? = nil) throws -> ChainStore {
        let store = MemoryStore()
        for (number, byte) in blocks.enumerated() {
            var header = Header()
            header.number = UInt64(number)
            header.extraData = [byte]
            var batch = WriteBatch()
            let block = Block(header: header, body: BlockBody())
            batch.put(block: block, receipts: nil, totalDifficulty: 1)
            batch.putCanonical(block)
            if number == final { batch.put(.finalized, block.hash) }
            store.write(batch, durable: true)
        }
        return ChainStore(store)
    }

    @Test func chainsAreComparedAtEachFinalHeight() throws {
        var agreement = Agreement(Roster(nodes: 3, signers: 0), depth: 2)
        agreement.compare(0, try Self.chain([9, 1, 2, 3, 4]), head: 4, at: 1)
        // The last two may differ.
        agreement.compare(1, try Self.chain([9, 1, 2, 5, 6]), head: 4, at: 1)
        agreement.compare(2, try Self.chain([9]), head: 0, at: 1)
        #expect(agreement.conflict == nil)
        #expect(agreement.count(of: [0, 1, 2]) == (2, 2), "who is at the beginning isn't compared")
        // Also where it can be seen only for a time.
        agreement.compare(1, try Self.chain([9, 1, 2, 5, 6, 7]), head: 5, at: 2)
        agreement.compare(0, try Self.chain([9, 1, 2, 3, 4, 5]), head: 5, at: 3)
        #expect(agreement.conflict == Agreement.Conflict(height: 3, node: "node1", other: "node2", at: 3))
    }

    @Test func whatIsDeclaredFinalIsCompared() throws {
        var agreement = Agreement(Roster(nodes: 3, signers: 0), depth: 1)
        agreement.compare(0, try Self.chain([9, 1, 2, 3, 4], final: 2), head: 4, at: 1)
        agreement.compare(1, try Self.chain([9, 1, 2, 5, 6], final: 2), head: 4, at: 1)
        #expect(agreement.conflict == nil, "it may still change above")
        agreement.compare(2, try Self.chain([9, 1, 5], final: 2), head: 2, at: 1)
        #expect(agreement.conflict?.height == 2, "however new it is")
    }

    @Test func twoOfFiveSignersInTurnMayUndoFourBlocks() throws {
        let scenario = try ScenarioFileTests.parse("{ nodes: 5 }")
        var agreement = ScenarioWatch(scenario, scenario.roster, config: Genesis.devnet().config).invariants.agreement
        agreement.compare(0, try Self.chain([9, 1, 2, 3, 4]), head: 4, at: 1)
        agreement.changed(0)
        agreement.compare(0, try Self.chain([9, 5, 6, 7, 8, 10, 11]), head: 6, at: 2)
        #expect(agreement.conflict == nil && agreement.count(of: [0]).height == 1)
    }

    @Test func whatWasUndoneIsComparedAnew() throws {
        var agreement = Agreement(Roster(nodes: 2, signers: 0), depth: 1)
        agreement.compare(0, try Self.chain([9, 1, 2]), head: 2, at: 1)
        agreement.compare(1, try Self.chain([9, 1, 2]), head: 2, at: 1)
        agreement.changed(1)
        agreement.compare(1, try Self.chain([9, 4, 5]), head: 2, at: 2)
        #expect(agreement.conflict?.height == 1)
    }

    @Test func agreementSaysHowManyWereCompared() throws {
        let report = try ScenarioRunTests.steadyReport.get()
        let agreement = try #require(report.verdicts.first { $0.name == "all chains agree" })
        #expect(agreement.outcome == .holds && agreement.found.hasPrefix("12 of 12 nodes compared, up to block 2"))
    }

    // MARK: Too short

    @Test func whatIsTooShortIsInconclusive() throws {
        let limits = "limits: { reach_seconds: 4, block_seconds_p95: 2, delivery_seconds: 4 }"
        let report = try Self.report(
            "{ nodes: 4, seconds: 12, start_within: 2, blocks: { signers: 1, period: 2 }, transactions: { from: 3 }, \(limits) }"
        )
        let open = report.verdicts.filter { $0.outcome == .inconclusive }
        #expect(open.count == 5 && report.verdicts.allSatisfy { $0.outcome != .fails }, "\(report.verdicts)")
        #expect(report.exitCode == 5 && report.text(command: "").contains("inconclusive"))
        #expect(open.allSatisfy { $0.found.hasPrefix("too short: needs at least ") })
        #expect(open.first { $0.name == "blocks propagate in time" }?.found == "too short: needs at least 26 s")
        let long = try Self.report(
            "{ nodes: 4, seconds: 40, start_within: 2, blocks: { signers: 1, period: 2 }, transactions: { from: 3 }, \(limits) }"
        )
        #expect(long.exitCode == 0, "\(long.verdicts)")
    }

    @Test func timesOfFaultsEndAsTheyAreUndone() throws {
        let scenario = try ScenarioFileTests.parse(
            """
            { seconds: 200, heal_at: 150, faults: [
                { kind: "partition", at: 10 }, { kind: "heal", at: 30 }, { kind: "crash", at: 50 },
                { kind: "restart", at: 60 }, { kind: "loss", at: 90, for: 5 }, { kind: "power", at: 100 } ] }
            """)
        #expect(scenario.windows.map(\.time) == [10...30, 30...30, 50...60, 60...60, 90...95, 100...150])
        #expect(scenario.quiet(from: 0, for: 5, recovery: 10) == 0)
        #expect(try #require(scenario.quiet(from: 8, for: 5, recovery: 10)) == 40.0.nextUp)
        #expect(try #require(scenario.quiet(from: 72, for: 30, recovery: 10)) == 160.0.nextUp)
        var endless = scenario
        endless.healAt = nil
        #expect(endless.quiet(from: 96, for: 10, recovery: 10) == nil)
    }

    // MARK: Partitions

    /// The cut is made when two of ten nodes run; whoever starts later is on one side of it as well.
    @Test func aPartitionBindsWhoStartsLater() throws {
        let run = try ScenarioRun(
            try ScenarioFileTests.parse(
                """
                { nodes: 10, seconds: 40, start_within: 20, blocks: { signers: 1, period: 2 },
                  faults: [{ kind: "partition", at: 3, share: 0.5 }] }
                """), seed: 3, crypto: .plain)
        try run.run()
        #expect((1..<run.scenario.nodes).contains(run.machine.disruptions[0].groups[0].count))
        for node in run.simulation.nodes {
            for status in node.core.peerStatuses {
                let other = try #require(
                    run.simulation.nodes.first { $0.configuration.key.publicKey.nodeID == status.peer.id })
                #expect(
                    !run.machine.disruptions.link(from: node.index, to: other.index).isCut,
                    "\(node.index) has \(other.index)")
            }
        }
        let report = run.report(realSeconds: 1)
        #expect(report.verdicts.contains { $0.name == "every node keeps up" && $0.outcome == .fails })
    }

    /// Returns the checks that don't pass after 1,000 s with these heights.
    private static func broken(_ heights: (UInt64) -> [UInt64]) throws -> [String] {
        let scenario = try ScenarioFileTests.parse("{ nodes: 2, seconds: 1000, blocks: { signers: 1, period: 1 } }")
        var watch = ScenarioWatch(scenario, Roster(nodes: 2, signers: 1), config: Genesis.devnet().config)
        for second in UInt64(0)...1000 {
            var survey = Survey()
            for (node, height) in heights(second).enumerated() {
                survey.readings[node] = .init(height: height, final: nil, peers: 1, pool: 0)
            }
            watch.observe(survey, at: Double(second))
        }
        return watch.liveness.filter { !$0.holds }.map(\.name)
    }

    @Test func aStallFailsEvenIfTheFiguresAtTheEndPass() throws {
        #expect(try Self.broken { [$0, $0] } == [])
        #expect(try Self.broken { [min($0, 800), min($0, 800)] } == ["blocks are produced"])
        #expect(try Self.broken { [$0, (300..<500).contains($0) ? 300 : $0] } == ["every node keeps up"])
        #expect(try Self.broken { _ in [] }.count == 2)
    }

    @Test func checksWithoutObservationsDoNotPass() throws {
        let report = try Self.report(
            "{ nodes: 2, seconds: 3, blocks: { signers: 1 }, limits: { transaction_duplicates: 1 } }")
        #expect(report.verdicts.first { $0.name == "nodes get few duplicate transactions" }?.outcome == .inconclusive)
        let scenario = try ScenarioFileTests.parse(
            "{ nodes: 2, seconds: 60, blocks: { signers: 1 }, transactions: { per_second: 1, from: 1, until: 5 } }")
        var watch = ScenarioWatch(scenario, Roster(nodes: 2, signers: 1), config: Genesis.devnet().config)
        #expect(
            watch.inclusion(TransactionAudit()).exitCode == 5
                && DrainPeriod(scenario)?.verdict(TransactionAudit()).outcome == .fails)
        watch.invariants.agreement.note(.zero, height: 5, of: 0, at: 1)
        #expect(watch.invariants.oneChain(among: [0, 1]).outcome == .inconclusive)
    }
}
