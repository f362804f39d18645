import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingNAT

@Suite("Relays")
struct RelayTests {
    private let first = peer(1)
    private let second = peer(2)
    private let third = peer(3)
    private let part = ArraySlice<UInt8>(repeating: 7, count: ReachMessage.maxData)

    /// A relay with a circuit between the first two peers.
    private func relay() throws -> (Bench, circuit: UInt64) {
        var bench = try Bench(relays: true, peers: [first, second, third])
        #expect(
            bench.receive(.wait(.named), from: second).messages(to: second) == [
                .reserved(seconds: 1800, bytes: 64 << 20)
            ])
        let circuit = try #require(bench.receive(.open(second.id), from: first).circuit)
        return (bench, circuit)
    }

    @Test func relayingIsOffByDefault() throws {
        var bench = try Bench(peers: [first, second])
        #expect((bench.receive(.wait(.named), from: second) + bench.receive(.open(second.id), from: first)).isEmpty)
    }

    @Test func aBrowserTabGetsNoReservation() throws {
        let tab = Peer(
            connection: second.connection.markedNonTCP(isBrowser: true), id: second.id, publicKey: second.publicKey,
            isInbound: true, clientID: "tab", endpoint: second.endpoint)
        var bench = try Bench(relays: true, peers: [first, tab])
        #expect((bench.receive(.wait(.named), from: tab) + bench.receive(.open(tab.id), from: first)).isEmpty)
    }

    @Test func aCircuitNeedsAReservationAndIsOnlyForItsEnds() throws {
        let (made, circuit) = try relay()
        var bench = made
        #expect(bench.receive(.open(third.id), from: first).isEmpty)
        #expect(bench.receive(.open(second.id), from: first).isEmpty, "they already have a circuit")
        #expect(
            (bench.receive(.data(circuit: circuit, part), from: third)
                + bench.receive(.close(circuit: circuit), from: third)).isEmpty)
        #expect(bench.reach.status.served.circuits == 1)
    }

    /// Otherwise the relay would penalize the receiver for reading too slowly.
    @Test func aSenderCanNotFillTheReceiversConnection() throws {
        var (bench, circuit) = try relay()
        let sent = (0..<100).flatMap { _ in bench.receive(.data(circuit: circuit, part), from: first) }.messages(
            to: second)
        #expect(sent == Array(repeating: .data(circuit: circuit, part), count: 16) + [.close(circuit: circuit)])
        (bench, circuit) = try relay()
        bench.receive(.data(circuit: circuit, part), from: first)
        let credited = bench.receive(.credit(circuit: circuit, UInt32(part.count)), from: first)
        #expect(credited.messages(to: second) == [.close(circuit: circuit)], "only the receiver gives credit")
    }

    @Test func aCircuitClosesAtItsByteLimitItsTimeLimitOrTheUploadLimit() throws {
        var (bench, circuit) = try relay()
        for _ in 0..<5000 {
            bench.receive(.data(circuit: circuit, part), from: first)
            bench.receive(.credit(circuit: circuit, UInt32(part.count)), from: second)
        }
        #expect(bench.reach.status.served.relayedBytes == 64 << 20 && bench.reach.status.served.circuits == 0)
        (bench, circuit) = try relay()
        #expect(bench.wait(1799).messages(to: first).isEmpty)
        #expect(bench.wait(1).messages(to: first) == [.close(circuit: circuit)])
        (bench, circuit) = try relay()
        bench.availableUploadBytes = 1000
        #expect(
            bench.receive(.data(circuit: circuit, part), from: first).messages(to: second) == [.close(circuit: circuit)]
        )
    }

    @Test func newCircuitsDoNotResetTheSubnetsTrafficLimit() throws {
        var (bench, circuit) = try relay()
        for _ in 0..<6 {
            while bench.reach.status.served.circuits == 1 {
                bench.receive(.data(circuit: circuit, part), from: first)
                bench.receive(.credit(circuit: circuit, UInt32(part.count)), from: second)
            }
            circuit = try #require(bench.receive(.open(second.id), from: first).circuit)
        }
        #expect(bench.reach.status.served.relayedBytes == 256 << 20)
    }

    @Test func aSubnetHasFourReservations() throws {
        let crowd = (1...9).map { peer($0, at: .v4(0x2300_0000 + UInt32($0))) }
        var bench = try Bench(relays: true, peers: crowd)
        #expect(crowd.flatMap { bench.receive(.wait(.named), from: $0) }.count == 4)
    }

    /// Runs two nodes and their relay until nothing more happens.
    ///
    /// - Returns: the events of each end, and all bytes that the relay has seen.
    private func exchange(
        _ nodes: inout [Bench], _ effects: [ReachEffect], of sender: Int
    ) -> (events: [[ConnectionEvent]], seen: [UInt8]) {
        var queue = effects.map { (from: sender, effect: $0) }[...]
        var (events, seen): ([[ConnectionEvent]], [UInt8]) = ([[], [], []], [])
        while let (from, effect) = queue.popFirst() {
            if case .connection(_, let batch) = effect { events[from] += batch }
            guard case .send(let message, let id) = effect else { continue }
            let to = Int(id.rawValue)
            if to == 0, case .data(_, let bytes) = message { seen += bytes }
            queue += nodes[to].receive(message, from: peer(from)).map { (to, $0) }
        }
        return (events, seen)
    }

    @Test func aCircuitCarriesASessionThatTheRelayCannotRead() throws {
        var nodes = try [
            Bench(0, relays: true, peers: [first, second]), Bench(1, peers: [peer(0)]), Bench(2, peers: [peer(0)]),
        ]
        nodes[0].receive(.wait(.named), from: second)
        let opening = exchange(&nodes, nodes[0].receive(.open(second.id), from: first), of: 0)
        guard case .identified(second.publicKey)? = opening.events[1].first, case .ready? = opening.events[2].last
        else {
            Issue.record("no session: \(opening.events)")
            return
        }
        // Many windows of data, and enough to congest a connection.
        var random = NodeRandom(seed: 1)
        let payloads = (0..<200).map { _ in random.bytes(16_000) }
        let messages = payloads.map { OutboundMessage(capability: 0, id: 6, compressing: $0) }
        nodes[1].reach.perform(.send(messages), on: ConnectionID(relayed: 1), now: start)
        let (events, seen) = exchange(&nodes, nodes[1].wait(0), of: 1)
        #expect(events[2].compactMap { if case .message(_, _, let payload) = $0 { payload } else { nil } } == payloads)
        #expect(seen.count > 3_200_000 && seen.prefix(100_000).firstRange(of: payloads[0][100..<132]) == nil)
    }

    @Test func tunnelsAreLimitedToEightInTotalAndFourPerRelay() throws {
        var bench = try Bench(peers: [first, second, third])
        let accepted = [first, second, third].enumerated().map { index, relay in
            (10..<20).flatMap {
                bench.receive(.opened(circuit: UInt64($0), key(100 * index + $0).publicKey), from: relay)
            }
            .count { if case .accept = $0 { true } else { false } }
        }
        #expect(accepted == [4, 4, 0])
    }

    @Test func circuitsCannotBeNested() throws {
        let relayed = Peer(
            connection: ConnectionID(relayed: 1), id: third.id, publicKey: third.publicKey, isInbound: true,
            clientID: "",
            endpoint: third.endpoint)
        var bench = try Bench(relays: true, peers: [relayed, second])
        bench.receive(.wait(.named), from: second)
        #expect((bench.receive(.open(second.id), from: relayed) + bench.receive(.wait(.named), from: relayed)).isEmpty)
    }

    @Test func aRelayThatSendsWithoutCreditLosesTheCircuit() throws {
        var bench = try Bench(1, peers: [peer(0)])
        bench.receive(.opened(circuit: 1, second.publicKey), from: peer(0))
        let flood = ArraySlice<UInt8>(repeating: 0, count: ReachMessage.window + 1)
        let effects = bench.receive(.data(circuit: 1, flood), from: peer(0))
        #expect(
            effects.contains {
                if case .connection(_, let events) = $0, case .closed(.network)? = events.last { true } else { false }
            })
        #expect(!bench.reach.hasTunnels)
    }
}
