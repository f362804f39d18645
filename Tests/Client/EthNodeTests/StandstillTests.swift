import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingEthNode

@Suite("Standing still is told of")
struct StandstillTests {
    private let start = Instant(unixSeconds: 1_000)
    private static let signers = (0..<4).map { DevAccounts.signerKey($0).publicKey.address }

    /// A node that follows a chain of four signers and is well.
    private func well() -> Standstill.Facts {
        var facts = Standstill.Facts()
        facts.peerCount = 2
        facts.givenNodes = 1
        facts.headNumber = 9
        facts.headTimestamp = 5_000
        facts.unixTime = 5_000
        facts.period = 2
        facts.signers = Standstill.Signers(count: 4, includesSealer: false, next: [Self.signers[3]], needed: 3)
        facts.addresses.own = .loopback
        facts.addresses.others = [.loopback]
        return facts
    }

    /// What is said at each of these seconds while the facts stay as they are, but for a head that moves where wanted.
    private func said(
        _ facts: Standstill.Facts, until end: Int64, step: Int64 = 10, moving: Bool = true
    ) -> [(second: Int64, text: String)] {
        var judge = Standstill()
        var said: [(Int64, String)] = []
        for second in stride(from: 0, through: end, by: Int(step)) {
            var now = facts
            if moving { now.headNumber += UInt64(second) }
            for text in judge.warnings(now, now: start + .seconds(second)) { said.append((Int64(second), text)) }
        }
        return said
    }

    @Test func nothingWhileAllIsWell() {
        #expect(said(well(), until: 2_000).isEmpty)
        // A devnet's only signer needs nobody.
        var alone = well()
        (alone.peerCount, alone.givenNodes, alone.sealer) = (0, 0, Self.signers[0])
        alone.signers = Standstill.Signers(count: 1, includesSealer: true, next: [Self.signers[0]], needed: 1)
        #expect(said(alone, until: 2_000).isEmpty)
    }

    @Test func aBlockThatNobodyKnows() {
        var facts = well()
        facts.unknownBlock = Hash32([UInt8](repeating: 0xab, count: 32))
        let lines = said(facts, until: 340)
        #expect(lines.map(\.second) == [30, 330])
        #expect(lines.allSatisfy { $0.text.contains("no peer knows block 0xabab") && $0.text.contains("--checkpoint") })
        facts.peerCount = 0
        #expect(!said(facts, until: 100).contains { $0.text.contains("abab") })
    }

    @Test func aForkThatOthersKnow() {
        var facts = well()
        facts.unknownFork = UnknownFork(forkID: "00000000", activation: 1_709_208_000, isActive: true, ranges: 7)
        let lines = said(facts, until: 310)
        #expect(lines.map(\.second) == [0, 300])
        #expect(lines.allSatisfy { $0.text.contains("out of date since 2024-02-29 12:00 UTC: nodes in 7 address") })
        facts.unknownFork = UnknownFork(forkID: "00000000", activation: 77, isActive: false, ranges: 7)
        #expect(said(facts, until: 0).map(\.text).allSatisfy { $0.contains("will be out of date from block 77") })
    }

    @Test func noPeersAfterAMinuteAndAgain() {
        var facts = well()
        facts.peerCount = 0
        facts.obstacles = [("unreachable", 3), ("on a different network id", 1)]
        let lines = said(facts, until: 700)
        #expect(lines.map(\.second) == [60, 360, 660])
        #expect(lines.allSatisfy { $0.text.hasSuffix("3 were unreachable, 1 was on a different network id") })
        facts.obstacles = []
        #expect(said(facts, until: 60).map(\.text).allSatisfy { $0.contains("clock is correct") })
        facts.givenNodes = 0
        #expect(said(facts, until: 60).map(\.text).allSatisfy { $0.contains("--bootnodes") })
        // A cause that has ended begins anew.
        var judge = Standstill()
        _ = judge.warnings(facts, now: start)
        _ = judge.warnings(well(), now: start + .seconds(50))
        let early = judge.warnings(facts, now: start + .seconds(70))
        #expect(early.isEmpty)
    }

    @Test func aLocalCauseReplacesGuessesAboutOtherNodes() {
        var facts: Standstill.Facts = well()
        (facts.peerCount, facts.localCauses) = (0, ["the proxy is down; start it"])
        #expect(said(facts, until: 60).map(\.text) == ["no peers: the proxy is down; start it"])
    }

    @Test func aKeyThatMayNotSign() {
        var facts = well()
        let own = DevAccounts.address(0)
        facts.sealer = own
        let lines = said(facts, until: 310)
        #expect(lines.map(\.second) == [0, 300])
        #expect(lines.allSatisfy { $0.text.hasPrefix("\(own.checksummed) is not one of the 4 validators") })
        #expect(lines.allSatisfy { $0.text.contains("until they vote it in; if it isn't a candidate, ") })
        facts.signers?.includesSealer = true
        #expect(said(facts, until: 310).isEmpty)
    }

    @Test func aFullDisk() {
        var facts = well()
        facts.storeFailure = .diskFull(reason: "while appending to file 000032.log")
        let lines = said(facts, until: 400, moving: false)
        #expect(lines.map(\.second) == [0, 300])
        #expect(
            lines.first?.text
                == "the chain has stalled because the database can't be written: the disk is full; free some space "
                + "(while appending to file 000032.log)")
    }

    @Test func aHeadInTheFuture() {
        var facts = well()
        facts.headTimestamp = 5_015
        #expect(said(facts, until: 10).isEmpty)
        facts.headTimestamp = .max
        #expect(said(facts, until: 10).count == 1)
    }

    @Test func aChainThatStands() throws {
        var facts = well()
        facts.signers?.next = [Self.signers[2], Self.signers[3]]
        facts.sealer = Self.signers[2]
        facts.signers?.includesSealer = true
        let lines = said(facts, until: 370, moving: false)
        #expect(lines.map(\.second) == [60, 360])
        let text = try #require(lines.first?.text)
        #expect(text.hasPrefix("chain stalled at block 9, no block for 60 s: waiting for a block from "))
        #expect(
            text.contains(
                "\(Self.signers[2].checksummed) (this node), \(Self.signers[3].checksummed); "))
        #expect(
            text.contains(
                "3 of 4 validators must be running and connected, and this node has 2 peers and runs with --mine"))
        facts.signers?.next = (0..<10).map { DevAccounts.address($0) }
        #expect(said(facts, until: 60, moving: false).first?.text.contains(" or 2 others;") == true)
        // Ten periods where these are longer; nothing while it is in sync with others, or where blocks wait for
        // transactions.
        facts.period = 30
        #expect(said(facts, until: 290, moving: false).isEmpty && !said(facts, until: 300, moving: false).isEmpty)
        facts.period = 0
        #expect(said(facts, until: 400, moving: false).isEmpty)
        (facts.period, facts.isSyncing) = (2, true)
        #expect(said(facts, until: 400, moving: false).isEmpty)
    }

    @Test func anAddressThatPeersCannotReach() {
        var facts = well()
        facts.addresses.others = [.v4(0x0a00_0001)]
        #expect(said(facts, until: 10).map(\.text).allSatisfy { $0.contains("--nat extip") })
        #expect(said(facts, until: 10).count == 1)
        facts.addresses.own = .v4(0x0a00_0002)
        #expect(said(facts, until: 10).isEmpty)
        facts.addresses.others = [.v4(0x0808_0808)]
        #expect(said(facts, until: 10).count == 1)
    }
}
