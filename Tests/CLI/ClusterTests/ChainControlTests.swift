import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingFaults
import StarlingPrimitives
import Testing

@testable import StarlingLab

@Suite("Reorganizations, time travel and funding", .serialized)
struct ChainControlTests {
    private static let address = "0x000000000000000000000000000000000000f00d"

    private func verdicts(_ consensus: String, _ steps: String, on driver: Driver) async throws -> [Report.Verdict] {
        // These checks need the nodes' validator sets, which a beacon chain keeps to itself.
        let checks = consensus == "pos" ? "" : "checks: ['quorum', 'health'],"
        return try await StepTests.verdicts(
            """
            { nodes: 4, start_within: 0, \(checks) blocks: { consensus: '\(consensus)', signers: 4, period: 1 },
              steps: [{ do: 'wait', until: 'height >= 4 && peers == 3' }, \(steps)] }
            """, on: driver)
    }

    @Test(arguments: ["clique", "pos"])
    func theControlsCombineInTheSimulator(_ consensus: String) async throws {
        let steps = """
            { do: 'fund', address: '\(Self.address)', ether: 0.5 }, { do: 'crash', nodes: 4 }, { do: 'advance_time', by: '1w' },
            { do: 'start', nodes: 4 }, { do: 'wait', until: 'blocks >= 12' }, { do: 'submit', count: 3 }, { do: 'reorg', depth: 2 },
            { do: 'submit' }, { do: 'reorg', depth: 3, drop: true }, { do: 'submit' }, { do: 'wait', for: 40 }
            """
        let found = try await verdicts(consensus, steps, on: .simulator)
        #expect(found.filter { !$0.holds }.map(\.text) == [])
        #expect(found.contains { $0.name.contains("drop") && !$0.found.contains("dropped 0") })
    }

    @Test(arguments: [
        ("clique", "{ do: 'reorg', depth: 64 }", "has only"),
        ("pos", "{ do: 'wait', until: 'final >= 4' }, { do: 'reorg', depth: 13 }", "is finalized"),
        ("pos", "{ do: 'wait', until: 'final >= 4 && height == 15' }, { do: 'reorg', depth: 8 }", "is safe"),
        ("clique", "{ do: 'crash', nodes: 4 }, { do: 'reorg', depth: 1, drop: true }", "start all nodes"),
        ("qbft", "{ do: 'crash', nodes: '3,4' }, { do: 'advance_time', by: '1h' }", "a block with the new time"),
        ("qbft", "{ do: 'fund', address: '\(address)', ether: 2000000 }", "insufficient funds"),
    ])
    func aControlWithoutAnEffectFails(_ consensus: String, _ steps: String, _ reason: String) async throws {
        let found = try await verdicts(consensus, steps, on: .simulator).filter { $0.place != nil }
        #expect(found.last?.outcome == .fails && found.last?.found.contains(reason) == true, "\(found.map(\.text))")
    }

    @Test func aReorganizationIsRepeatedIfALateBlockRestoresTheOldBranch() {
        let transaction = Keccak256.hash([0])
        let old = Survey.Answer.block(Keccak256.hash([1]), transactions: [transaction])
        let twin = Survey.Answer.block(Keccak256.hash([2]), transactions: [])
        let next = Survey.Answer.block(Keccak256.hash([3]), transactions: [])
        var run = ControlRun(
            .reorganize(depth: 1, drops: true),
            .init(
                consensus: Clique.title, genesis: .devnet(), faucet: DevAccounts.key(0), makesBlocks: true, ownCount: 1)
        )
        var requests: [String] = []
        var result: String?
        // Neither an empty survey nor an unanswered question confirms the drop.
        let surveys: [(second: Double, chain: [Survey.Answer?])] = [
            (0, [old]), (1, [twin]), (2, []), (3, [nil, next]), (4, [old, next]), (8, [old, next]), (9, [twin, next]),
            (10, [twin, next, next]), (11, [twin, next, next]),
        ]
        for (second, chain) in surveys {
            var reading = Survey.Reading(height: UInt64(chain.count), final: nil, peers: 0, pool: 0)
            for (number, block) in zip(UInt64(1)..., chain) { reading.answers[.block(number)] = block }
            var survey = Survey()
            if !chain.isEmpty { survey.readings[0] = reading }
            switch run.advance(survey, at: second) {
            case .actions(let actions):
                for (_, operation) in actions {
                    if case .signTwins = operation { requests.append("sign") }
                    if case .dropOnReorganization(let hashes) = operation { requests.append("drop \(hashes.count)") }
                }
            case .done(let text), .failed(let text): result = text
            case .waiting: break
            }
        }
        #expect(requests == ["drop 1", "sign", "drop 1", "sign", "drop 0"])
        #expect(result == "replaced block 1, and dropped 1 transaction")
    }

    @Test func durationsAndAmountsAreExact() throws {
        for (text, expected) in ["90": 90, "1h30m": 5_400, "1w1d": 691_200, "36500d": 3_153_600_000] as [String: UInt64]
        {
            guard case .advanceTime(let seconds) = try ChainControl.advanceTime(by: text) else {
                throw Misstatement(text)
            }
            #expect(seconds == expected)
        }
        for text in ["", "0", "-1d", "1.5h", "7 d", "d", "1y", "36501d", "99999999999999999999s", "٣d"] {
            #expect(throws: Misstatement.self) { try ChainControl.advanceTime(by: text) }
        }
        guard case .fund(_, let wei) = try ChainControl.fund(Self.address, ether: "1.000000000000000001") else {
            throw Misstatement("not a transfer")
        }
        #expect(wei == 1_000_000_000_000_000_001)
        for text in ["", "0", "0.0", "-1", "1.-1", "1e3", "0.0000000000000000001", "1.2.3"] {
            #expect(throws: Misstatement.self) { try ChainControl.fund(Self.address, ether: text) }
        }
    }
}
