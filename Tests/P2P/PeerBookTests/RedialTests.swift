import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

@Suite struct RedialTests {
    @Test(arguments: [nil, CloseCause.remote(.tooManyPeers)])
    func aNodeWithoutPeersKeepsDialingEachMinute(cause: CloseCause?) throws {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        for _ in 0..<50 {
            let dial = try #require(rounds.dials(after: .seconds(68)).first)
            rounds.book.end(dial.connection, cause, now: rounds.now)
        }
        let status = PeerInspector(rounds.book).dialStatus(of: Node(1).id, discovered: nil, now: rounds.now)
        #expect(status.failures == 50 && status.lastDial == rounds.now && status.candidate?.since == .start)
        #expect(try #require(status.nextDial) >= rounds.now + .seconds(60))
    }

    /// The seconds between the dials to a node whose short session has ended.
    private func redialDelays(hasDeliveredBlocks: Bool, isInbound: Bool, cause: CloseCause?) throws -> [Int] {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        let dial = isInbound ? nil : rounds.dials().first
        _ = dial.map { rounds.complete($0) }
        let connection = dial?.connection ?? rounds.accept(Node(1)).connection
        if hasDeliveredBlocks { rounds.book.credit(.firstBlock, to: connection, now: rounds.now) }
        rounds.book.disconnected(connection, .remote(.quitting), now: rounds.now)
        return try (0..<13).map { _ in
            var dial: DialTarget?
            let seconds = (1...100).first { _ in
                dial = rounds.dials(after: .seconds(1)).first
                return dial != nil
            }
            rounds.book.end(try #require(dial).connection, cause, now: rounds.now)
            return seconds ?? 0
        }
    }

    /// A node that is down is unreachable, and one whose throttle applies closes the connection before the handshake.
    @Test(arguments: [false, true], [nil, CloseCause.network])
    func aUsefulPeerIsRedialedSoonForAMinute(isInbound: Bool, cause: CloseCause?) throws {
        let delays = try redialDelays(hasDeliveredBlocks: true, isInbound: isInbound, cause: cause)
        #expect(delays.prefix(12).allSatisfy { $0 == 5 })
        #expect(delays[12] >= 35)
    }

    @Test func otherPeersAndFullOnesWaitForTheThrottle() throws {
        #expect(try redialDelays(hasDeliveredBlocks: false, isInbound: false, cause: nil).allSatisfy { $0 >= 35 })
        let full = try redialDelays(hasDeliveredBlocks: true, isInbound: false, cause: .remote(.tooManyPeers))
        #expect(full.dropFirst().allSatisfy { $0 >= 35 })
    }

    @Test func eachAddressOfARecordIsTriedOnceBeforeTheBackoff() throws {
        var draft = NodeRecordDraft()
        for ip in [Node(1).contact.ip, .v6(0x2a00 << 48, 1)] { draft.setAddress(ip) }
        for key in ["tcp", "udp"] { draft.set(key, integer: 30_303) }
        var contact = Node(1).contact
        contact.record = try draft.signed(seq: 1, by: Node(1).key)
        contact.udpPort = 40_404
        var rounds = Rounds()
        rounds.book.addCandidate(contact, now: rounds.now)
        var dialed: [String] = []
        while dialed.count < 9, let dial = rounds.dials().first {
            dialed.append("\(dial.endpoint)")
            rounds.book.dialFailed(dial.connection, now: rounds.now)
        }
        #expect(dialed == ["34.1.0.1:30303", "[2a00::1]:30303", "34.1.0.1:40404"])
        #expect(rounds.dials(after: .seconds(68)).map(\.endpoint) == [contact.tcpEndpoint])
    }

    @Test func losingTheLastPeerWithBlocksBringsTheIdlerCheckForward() {
        var rounds = Rounds(PeerLimits(maxPeers: 3))
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        for dial in rounds.dials() { #expect(rounds.complete(dial) == nil) }
        let honest = rounds.accept(Node(2)).connection
        rounds.book.credit(.firstBlock, to: honest, now: rounds.now)
        rounds.book.deadlineReached(now: .start + .seconds(5))
        #expect(rounds.book.rotation.nextIdlerCheck == .start + .seconds(20))
        rounds.book.disconnected(honest, .remote(.tooManyPeers), now: .start + .seconds(6))
        #expect(rounds.book.rotation.nextIdlerCheck == .start + .seconds(11))
    }

    @Test func anAddressThatThePolicyRefusesIsSkipped() throws {
        var draft = NodeRecordDraft()
        draft.setAddress(.v6(0x2a00 << 48, 1))
        draft.set("tcp", integer: 30_303)
        var contact = Node(1).contact
        contact.record = try draft.signed(seq: 1, by: Node(1).key)
        var rounds = Rounds()
        rounds.book.addStatic(contact, now: rounds.now)
        for dial in rounds.dials() { rounds.book.dialFailed(dial.connection, now: rounds.now) }
        let refused = rounds.book.startDials(now: rounds.now) { contact, _ in
            contact.ip.isV4
        } nextConnection: {
            ConnectionID(rawValue: 9)
        }
        #expect(refused.isEmpty)
        #expect(rounds.dials(after: .seconds(30)).map(\.endpoint) == [contact.tcpEndpoint])
    }
}
