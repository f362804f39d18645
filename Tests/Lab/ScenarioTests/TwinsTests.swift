import StarlingDevP2P
import StarlingEngines
import StarlingFuzzer
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Validators of whom some run twice, while messages are lost", .serialized)
struct TwinsTests {
    private static func campaign(_ validators: Int, _ mistake: PlantedMistake? = nil) throws -> TwinsCampaign {
        var campaign = try TwinsCampaign(QBFT.self, validators: validators)
        if let mistake {
            campaign.prepare = { [keys = campaign.committee.keys] network in
                var meddler = Meddler(mistake, keys: keys)
                network.change { meddler.arrivals(of: $0) }
            }
        }
        return campaign
    }

    /// With --long: all systematic cases of 4 validators and many random ones, and a part of those of 7.
    @Test(arguments: [4, 7])
    func noTwoFinalBlocksOfOneHeight(validators: Int) throws {
        let campaign = try Self.campaign(validators)
        #expect(campaign.systematic.count == (validators == 4 ? 3844 : 56_455))
        let count = isLongRun ? (validators == 4 ? 5000 : 1000) : (validators == 4 ? 48 : 8)
        let failure = try campaign.run(count)
        #expect(failure == nil, "\(failure?.description ?? "")")
    }

    /// A case in which each mistake leads to two final blocks. Without the mistake it does no harm.
    private static let revealing: [(PlantedMistake, TwinsCase)] = [
        (.forgetsLock, unknownLock),
        // The first proposer makes two blocks, each for a part of the others.
        (.countsOtherVotes, TwinsCase(doubled: [0], losses: [loss(0x12, .split, 0b00011)])),
        (.trustsOneRoundChange, unknownLock),
    ]

    /// Only validator 0 has the first block, and the next proposer doesn't know that it was prepared.
    private static let unknownLock = TwinsCase(
        doubled: [3], losses: [loss(0x13, .heardOnlyBy, 0b11101), loss(0x14, .heardOnlyBy, 0b00001)])

    private static func loss(_ step: UInt8, _ kind: TwinsCase.Loss.Kind, _ instances: UInt32) -> TwinsCase.Loss {
        TwinsCase.Loss(round: 0, step: step, kind: kind, instances: instances)
    }

    @Test("a mistake in the protocol leads to two blocks of one height")
    func plants() throws {
        for (mistake, twins) in Self.revealing {
            let found = try Self.campaign(4, mistake).judge(twins)
            #expect(found == .safety, "\(mistake)")
            let harmless = try Self.campaign(4).judge(twins)
            #expect(harmless == nil, "\(mistake)")
        }
    }

    /// Prints after how many cases.
    @Test(
        "a campaign finds each mistake", .enabled(if: isLongRun, "only with --long"), arguments: PlantedMistake.allCases
    )
    func search(mistake: PlantedMistake) throws {
        let failure = try Self.campaign(4, mistake).run(5000)
        print("\(mistake): \(failure?.description ?? "not found")")
        #expect(failure != nil)
    }

    @Test func aConsensusWithoutRoundsIsRefused() {
        #expect(throws: ScenarioError.self) { try TwinsCampaign(Clique.self, validators: 4) }
    }

    /// The first proposer changes or keeps back what it sends; the others go on, name it, and blame no peer.
    @Test("a faulty proposer is outvoted", arguments: ["withholds proposals", "removes proofs", "sends garbage"])
    func faultyProposer(way: String) throws {
        let campaign = try Self.campaign(4)
        // Nobody hears the proposal of round 0, so that there are round changes.
        let loss = TwinsCase.Loss(round: 0, step: 0x12, kind: .heardOnlyBy, instances: 0b1)
        let network = campaign.network(TwinsCase(doubled: [], losses: way == "sends garbage" ? [] : [loss]))
        let faulty = way == "removes proofs" ? 1 : 0
        defer { network.end() }
        var (penalized, named) = (Set<Int>(), [ValidatorOffence]())
        network.observer = { _, observation in
            if case .penalized(let other, _) = observation { penalized.insert(other.index) }
            if case .emitted(let event) = observation, case .offence(let offence)? = event as? QBFTEvent {
                named.append(offence)
            }
        }
        network.change { sent in
            guard sent.from == faulty else { return [sent] }
            var message = sent
            switch way {
            case "withholds proposals": return sent.id == 0x12 ? [] : [sent]
            case "removes proofs": if sent.id == 0x12 { message.payload = Self.withoutProof(sent.payload) }
            default: message.payload = Array(sent.payload.dropLast()) + [0xff]
            }
            return [message]
        }
        let others = network.replicas.filter { $0.index != faulty }.map(\.chain)
        #expect(network.run(for: .seconds(60)) { others.allSatisfy { $0.head.number > 5 } })
        #expect(TwinsCampaign.agree(others))
        #expect(penalized.isSubset(of: [faulty]))
        #expect(Set(named.map(\.kind)) == (way == "removes proofs" ? [.noProof] : []))
    }

    /// The proposal with empty lists of round changes and prepares.
    private static func withoutProof(_ payload: [UInt8]) -> [UInt8] {
        var reader = RLPReader(payload)
        guard var list = try? reader.readList(), let signed = try? list.readRaw() else { return payload }
        var writer = RLPWriter()
        writer.list { list in
            list.writeRaw(signed)
            list.writeRaw([0xc2, 0xc0, 0xc0])
        }
        return writer.bytes
    }
}
