import StarlingDevP2P
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

/// Tests `Rotation` in isolation, with peers as plain values.
@Suite("Rotation of slots")
struct RotationTests {
    private static let now = Instant.start + .seconds(10_000)

    /// Two dialed slots, four inbound ones, and of these one guest.
    private static func rotation(_ limits: PeerLimits = PeerLimits(maxPeers: 6)) -> Rotation {
        var random = NodeRandom(seed: 1)
        return Rotation(limits, .standard, random: &random, now: now)
    }

    private static func peer(
        _ number: UInt64, _ kind: SlotKind = .inbound, age: Int64, _ contribution: Contribution = .nothing,
        ip: String? = nil, isExempt: Bool = false
    ) -> SlotHolder {
        let node = Node(number, ip: ip)
        return SlotHolder(
            connection: ConnectionID(rawValue: number), id: node.id, ip: node.contact.ip, kind: kind,
            since: now + .seconds(-age), isExempt: isExempt, isIgnored: false, usefulness: Usefulness(),
            sessionContribution: contribution, contribution: contribution)
    }

    private static func newcomer(_ contribution: Contribution = .nothing) -> Rotation.Newcomer {
        let node = Node(99)
        return Rotation.Newcomer(id: node.id, ip: node.contact.ip, contribution: contribution, isBehind: false)
    }

    struct Row: Sendable {
        let name: String
        var contribution = Contribution.nothing
        let peers: [SlotHolder]
        let replaced: UInt64?
        var isBudgeted = false
    }

    @Test(
        "the peer that is evicted for a newcomer",
        arguments: [
            Row(
                name: "one that has contributed less", contribution: .gossip,
                peers: [peer(1, age: 50, .gossip), peer(2, age: 1)], replaced: 2),
            Row(
                name: "the oldest one of a network group with two more",
                peers: [
                    peer(1, age: 9), peer(2, age: 5, ip: "34.70.0.1"), peer(3, age: 6, ip: "34.70.1.1"),
                ], replaced: 3),
            Row(
                name: "an idle one, for a token", peers: [peer(1, age: 9), peer(2, age: 10)], replaced: 2,
                isBudgeted: true),
            Row(name: "the guest, if none is idle", peers: [peer(1, age: 9), peer(2, age: 2)], replaced: 2),
            Row(name: "not a guest that has just connected", peers: [peer(1, age: 9), peer(2, age: 1)], replaced: nil),
            Row(name: "none that contributes", peers: [peer(1, age: 99, .gossip)], replaced: nil),
            Row(name: "not its own earlier connection", peers: [peer(99, age: 99)], replaced: nil),
            Row(name: "no dialed one", peers: [peer(1, .dialed, age: 99)], replaced: nil),
            Row(name: "no static or trusted one", peers: [peer(1, age: 99, isExempt: true)], replaced: nil),
        ])
    func replacement(row: Row) {
        let found = Self.rotation().replacement(for: Self.newcomer(row.contribution), among: row.peers, now: Self.now)
        #expect(found?.peer.connection.rawValue == row.replaced, "\(row.name)")
        #expect(found?.isBudgeted ?? false == row.isBudgeted, "\(row.name)")
    }

    @Test("without a token, a guest is evicted instead of an idle peer")
    func budget() {
        var rotation = Self.rotation()
        let peers = (1...4 as ClosedRange<UInt64>).map { Self.peer($0, age: 10 + Int64($0)) }
        let replaced = (0..<2).map { _ in rotation.takeReplacement(for: Self.newcomer(), among: peers, now: Self.now) }
        #expect(replaced.map(\.?.connection.rawValue) == [4, 1])
    }

    @Test("random rotation needs full slots and an old enough peer, and pauses during sync")
    func random() {
        var rotation = Self.rotation()
        func drawn(_ peers: [SlotHolder]) -> UInt64? {
            var random = NodeRandom(seed: 7)
            return rotation.drawRotated(from: peers, random: &random, now: Self.now)?.connection.rawValue
        }
        let old = Self.peer(1, .dialed, age: 600)
        #expect(drawn([old]) == nil, "a slot is free")
        #expect(drawn([old, Self.peer(2, .dialed, age: 599)]) == 1)
        #expect(drawn([Self.peer(1, .dialed, age: 600, isExempt: true), Self.peer(2, .dialed, age: 599)]) == nil)
        rotation.isSyncing = true
        #expect(drawn([old, Self.peer(2, .dialed, age: 599)]) == nil)
    }

    @Test("idle dialed peers are checked while all dialed slots are taken, sooner if nobody contributes")
    func checks() {
        var rotation = Self.rotation()
        #expect(rotation.nextIdlerCheck == nil)
        rotation.startIdlerChecks(dialedCount: 1, now: Self.now)
        #expect(rotation.nextIdlerCheck == nil)
        rotation.startIdlerChecks(dialedCount: 2, now: Self.now)
        #expect(rotation.nextIdlerCheck == Self.now + .seconds(5))
        let idle = Self.peer(1, .dialed, age: 10)
        rotation.scheduleIdlerCheck([idle, Self.peer(2, .dialed, age: 10, .gossip)], now: Self.now)
        #expect(rotation.nextIdlerCheck == Self.now + .seconds(15))
        rotation.setHeldUp(true, now: Self.now)
        #expect(rotation.nextIdlerCheck == Self.now + .seconds(5))
        rotation.scheduleIdlerCheck([idle], now: Self.now)
        #expect(rotation.nextIdlerCheck == nil)
    }

    @Test(
        "a quarter of idle dialed peers is replaced, largest network group first, while tokens last")
    func dialedIdlers() {
        var rotation = Self.rotation(PeerLimits(maxPeers: 12))
        let peers =
            (1...5 as ClosedRange<UInt64>).map { Self.peer($0, .dialed, age: 30) }
            + (6...8 as ClosedRange<UInt64>).map { Self.peer($0, .dialed, age: 20, ip: "34.70.\($0).1") }
        func taken(useful: Int) -> [UInt64] {
            rotation.takeDialedIdlers(from: peers, usefulCandidates: useful, now: Self.now)
                .map(\.connection.rawValue)
        }
        #expect(taken(useful: 0) == [6, 7])
        #expect(taken(useful: 0) == [6], "three tokens are a quarter of the slots")
        #expect(taken(useful: 0).isEmpty)
        #expect(taken(useful: 1) == [6], "a better candidate is available")
    }
}
