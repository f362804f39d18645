import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

/// Two nodes dial each other at the same moment: whatever the order of events, one connection must be left at the end,
/// the same one on both sides.
@Suite struct SimultaneousDialTests {
    /// One of the two nodes, with both of its connections: the dialed and the accepted one.
    struct Side {
        var book: PeerBook
        let node: Node
        let dial: ConnectionID
        let accepted: ConnectionID
        var closed: Set<ConnectionID> = []

        mutating func note(_ reason: DisconnectReason?, _ connection: ConnectionID) {
            if reason != nil { closed.insert(connection) }
            for effect in book.takeEffects() {
                if case .disconnect(let id, _) = effect { closed.insert(id) }
            }
        }
    }

    enum Step: CaseIterable { case accept, identifyDial, identifyAccepted, readyDial, readyAccepted }

    static func orders() -> [[Step]] {
        func permutations(_ rest: [Step]) -> [[Step]] {
            rest.isEmpty
                ? [[]]
                : rest.indices.flatMap { index in
                    var others = rest
                    let step = others.remove(at: index)
                    return permutations(others).map { [step] + $0 }
                }
        }
        return permutations(Step.allCases).filter { order in
            func position(_ step: Step) -> Int { order.firstIndex(of: step) ?? 0 }
            return position(.accept) < position(.identifyAccepted)
                && position(.identifyAccepted) < position(.readyAccepted)
                && position(.identifyDial) < position(.readyDial)
        }
    }

    static func run(_ step: Step, _ side: inout Side, other: Node, now: Instant) {
        let key = other.key.publicKey
        switch step {
        case .accept:
            let refusal = side.book.admitInbound(
                side.accepted, from: Endpoint(ip: other.contact.ip, port: 40_000), now: now)
            #expect(refusal == nil)
        case .identifyDial where !side.closed.contains(side.dial):
            side.note(side.book.identified(side.dial, as: key, now: now), side.dial)
        case .identifyAccepted where !side.closed.contains(side.accepted):
            side.note(side.book.identified(side.accepted, as: key, now: now), side.accepted)
        case .readyDial where !side.closed.contains(side.dial):
            side.note(side.book.connected(side.dial, now: now), side.dial)
        case .readyAccepted where !side.closed.contains(side.accepted):
            side.note(side.book.connected(side.accepted, now: now), side.accepted)
        case .identifyDial, .identifyAccepted, .readyDial, .readyAccepted: break
        }
    }

    static func side(_ node: Node, _ other: Node, dial: UInt64, accepted: UInt64) -> Side {
        var book = PeerBook(localID: node.id, random: NodeRandom(seed: 3), now: .start)
        book.addCandidate(other.contact, now: .start)
        let targets = book.startDials(now: .start) { ConnectionID(rawValue: dial) }
        #expect(targets.count == 1)
        return Side(
            book: book, node: node, dial: ConnectionID(rawValue: dial), accepted: ConnectionID(rawValue: accepted))
    }

    @Test func everyOrderOnBothSidesLeavesTheSameConnection() {
        let (a, b) = (Node(1, ip: "10.0.0.1"), Node(2, ip: "10.0.0.2"))
        let orders = Self.orders()
        #expect(orders.count == 10)
        for orderA in orders {
            for orderB in orders {
                // Connection 1 is dialed by a, connection 2 by b.
                var sideA = Self.side(a, b, dial: 1, accepted: 2)
                var sideB = Self.side(b, a, dial: 2, accepted: 1)
                for step in orderA { Self.run(step, &sideA, other: b, now: .start) }
                for step in orderB { Self.run(step, &sideB, other: a, now: .start) }
                let winner = ConnectionID(rawValue: a.id < b.id ? 1 : 2)
                let loser = ConnectionID(rawValue: a.id < b.id ? 2 : 1)
                #expect(sideA.closed == [loser] && sideB.closed == [loser], "\(orderA) \(orderB)")
                #expect(!sideA.closed.contains(winner))
                #expect(sideA.book.peerCount == 1 && sideB.book.peerCount == 1)
            }
        }
    }

    @Test(arguments: [false, true]) func onlyARefusalWithoutAnotherConnectionRevealsASharedKey(isDialedBack: Bool) {
        let b = Node(2, ip: "10.0.0.2")
        var side = Self.side(Node(1, ip: "10.0.0.1"), b, dial: 1, accepted: 2)
        let steps: [Step] = [.accept, .identifyAccepted, .readyAccepted]
        for step in steps.prefix(isDialedBack ? 2 : 0) { Self.run(step, &side, other: b, now: .start) }
        side.book.disconnected(side.dial, .remote(.alreadyConnected), now: .start)
        #expect(side.book.witnesses == (isDialedBack ? [] : [b.id]))
        for step in steps.dropFirst(isDialedBack ? 2 : 0) { Self.run(step, &side, other: b, now: .start) }
        #expect(side.book.witnesses.isEmpty)
    }

    @Test(arguments: [1, 3], ["10.0.0.2:30303", "10.0.0.2:40000", "10.0.0.3:30303"])
    func aWitnessesTwinDoesNotWithdrawItsReport(refusals: Int, address: String) throws {
        var witnesses = Witnesses()
        for _ in 0..<refusals { witnesses.refused(by: Node(2).id, at: try #require(Endpoint("10.0.0.2:30303"))) }
        witnesses.accepted(by: Node(2).id, at: try #require(Endpoint(address)))
        #expect(
            witnesses.nodes.isEmpty == (address == "10.0.0.2:30303" || address == "10.0.0.2:40000" && refusals == 1))
    }

    @Test func theWinningConnectionTakesTheLosersSlot() throws {
        let local = Node(0)
        // This node's dial wins over the accepted connection from a node with a higher ID. All three slots are taken.
        let higher = try #require((1...20 as ClosedRange<UInt64>).map { Node($0) }.first { $0.id > local.id })
        var rounds = Rounds(PeerLimits(maxPeers: 3), local: local)
        for node in [higher, Node(50)] { rounds.book.addCandidate(node.contact, now: rounds.now) }
        let dials = rounds.dials()
        #expect(dials.count == 2)
        let accepted = rounds.accept(higher)
        #expect(accepted.reason == nil && rounds.accept(Node(51)).reason == nil)
        for target in dials.sorted(by: { $1.id == higher.id && $0.id != higher.id }) {
            #expect(rounds.complete(target) == nil)
        }
        #expect(rounds.disconnects.map(\.0) == [accepted.connection])
        #expect(rounds.book.peerCount == 3 && rounds.book.dialedCount == 2)

        // An accepted connection wins over the dial to a static node with a lower ID. There is one slot.
        let lower = try #require((1...20 as ClosedRange<UInt64>).map { Node($0) }.first { $0.id < local.id })
        rounds = Rounds(PeerLimits(maxPeers: 1), local: local)
        rounds.book.addStatic(lower.contact, now: rounds.now)
        let target = rounds.dials()[0]
        #expect(rounds.complete(target) == nil)
        #expect(rounds.accept(lower).reason == nil)
        #expect(rounds.disconnects.map(\.0) == [target.connection])
        #expect(rounds.book.peerCount == 1 && rounds.book.inboundCount == 1)
    }

    @Test func anOldSessionWins() {
        var rounds = Rounds()
        let node = Node(1, ip: "10.0.0.1")
        rounds.book.addCandidate(node.contact, now: rounds.now)
        let target = rounds.dials()[0]
        #expect(rounds.complete(target) == nil)
        rounds.now = rounds.now + .seconds(6)
        rounds.collect()
        #expect(!rounds.effects.contains(.demandAnswer(target.connection)))
        #expect(rounds.accept(node).reason == .alreadyConnected)
        #expect(rounds.disconnects.isEmpty)
        // The old session may still be dead, so it is probed.
        rounds.collect()
        #expect(rounds.effects.contains(.demandAnswer(target.connection)))
    }
}
