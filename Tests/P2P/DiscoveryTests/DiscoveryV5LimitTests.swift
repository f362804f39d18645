import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

/// What bounds the work that others can cause by discv5, and whose word counts.
@Suite("discv5: limits, and whose word counts")
struct DiscoveryV5LimitTests {
    /// One machine without sessions.
    var rounds: DiscoveryV5Tests
    var peer: RawPeerV5

    init() throws {
        rounds = try DiscoveryV5Tests()
        peer = rounds.stranger
    }

    private func other(_ number: UInt64, ip: UInt32 = 0x0909_0909) throws -> RawPeerV5 {
        try RawPeerV5(number, Endpoint(ip: .v4(ip), port: 30303), of: rounds.node.localRecord.publicKey)
    }

    /// A session with a peer, and the id of the ping that it gets first.
    private mutating func connect(_ peer: inout RawPeerV5) throws -> RequestIDV5 {
        let challenge = try rounds.challenge(&peer)
        rounds.receive(try peer.handshake(challenge, .ping(recordSeq: 5)), from: peer.endpoint)
        let messages = try rounds.sent(to: peer).compactMap(peer.open)
        guard messages.count == 2, case .ping = messages[1].body else { throw DiscoveryV5Tests.NoSession() }
        return messages[1].requestID
    }

    private mutating func connect() throws -> RequestIDV5 {
        var copy = peer
        defer { peer = copy }
        return try connect(&copy)
    }

    private mutating func receive(_ body: MessageV5.Body, _ id: RequestIDV5) {
        rounds.receive(peer.datagram(body, requestID: id))
    }

    private mutating func pong(_ id: RequestIDV5, recordSeq: UInt64 = 5) {
        receive(.pong(recordSeq: recordSeq, to: DiscoveryV5Tests.endpoint), id)
    }

    /// The next FINDNODE to the peer, which answers nothing until then.
    private mutating func question() throws -> (id: RequestIDV5, distances: [Int]) {
        for _ in 0..<100 {
            for message in try rounds.sent(to: peer).compactMap(peer.open) {
                if case .findNode(let distances) = message.body { return (message.requestID, distances) }
            }
            rounds.now = max(rounds.now, try #require(rounds.node.deadline))
            rounds.node.deadlineReached(now: rounds.now)
        }
        throw DiscoveryV5Tests.NoSession()
    }

    // MARK: Handshakes

    /// Each of them costs two signature checks, and anyone can send false ones with the address of the peer.
    @Test("four handshake packets are checked for one WHOAREYOU packet", arguments: [3, 4])
    mutating func attempts(falseOnes: Int) throws {
        let challenge = try rounds.challenge(&peer)
        var forger = peer
        for _ in 0..<falseOnes {
            rounds.receive(try forger.handshake(challenge, .ping(recordSeq: 5), signedBy: Sample.key(5)))
        }
        #expect(rounds.node.counters.malformed == UInt64(falseOnes))
        rounds.receive(try peer.handshake(challenge, .ping(recordSeq: 5)))
        #expect(try rounds.sent(to: peer).compactMap(peer.open).count == (falseOnes < 4 ? 2 : 0))
        #expect(rounds.node.counters.unsolicited == (falseOnes < 4 ? 0 : 1))
    }

    @Test("a handshake begins one session, although it may arrive twice")
    mutating func copiedHandshake() throws {
        let challenge = try rounds.challenge(&peer)
        let handshake = try peer.handshake(challenge, .ping(recordSeq: 5))
        rounds.receive(handshake)
        _ = rounds.node.takeEffects()
        rounds.receive(handshake)
        #expect(rounds.node.takeEffects().isEmpty && rounds.node.counters.unsolicited == 1)
    }

    @Test("nobody begins a session in another's name with a record of its own, nor with a changed message")
    mutating func impostor() throws {
        let challenge = try rounds.challenge(&peer)
        let other = try other(78)
        var forger = peer
        rounds.receive(
            try forger.handshake(
                challenge, .ping(recordSeq: 5), signedBy: other.key, record: other.record.encoded))
        var changed = try forger.handshake(challenge, .ping(recordSeq: 5))
        changed[changed.count - 1] ^= 1
        rounds.receive(changed)
        #expect(rounds.node.takeEffects().isEmpty && rounds.node.counters.malformed == 2)
        #expect(rounds.node.sides.v5?.sessions.count == 0)
    }

    @Test func itsOwnPacketsAreIgnored() throws {
        var rounds = rounds
        var own = try other(1)
        rounds.receive(own.probe())
        #expect(rounds.node.takeEffects().isEmpty)
    }

    @Test("a request is repeated for one WHOAREYOU packet, which comes from where it was sent to")
    mutating func oneWhoareyou() throws {
        rounds.node.talk([7], protocolID: [8], to: peer.contact, ticket: 9, now: rounds.now)
        let probe = try #require(try rounds.sent(to: peer).first)
        let id = rounds.node.id
        var whoareyou = peer.packet(
            .whoareyou(idNonce: [UInt8](repeating: 3, count: 16), recordSeq: 0), nonce: probe.nonce)
        rounds.receive(whoareyou.masked(for: id, message: []), from: Endpoint(ip: .v4(0x0909_0909), port: 30303))
        #expect(rounds.node.takeEffects().isEmpty && rounds.node.counters.unsolicited == 1)
        rounds.receive(whoareyou.masked(for: id, message: []))
        let handshake = try #require(try rounds.sent(to: peer).first)
        whoareyou = peer.packet(whoareyou.authdata, nonce: handshake.nonce)
        rounds.receive(whoareyou.masked(for: id, message: []))
        #expect(rounds.node.takeEffects().isEmpty && rounds.node.counters.unsolicited == 2)
    }

    // MARK: Rates

    @Test("WHOAREYOU packets count as the first work for an address, and requests in a session for their sender")
    mutating func rates() throws {
        let probe = peer.probe()
        for _ in 0..<2200 { rounds.receive(probe) }
        #expect(rounds.node.takeEffects().count == 2100 && rounds.node.counters.rateLimited == 100)
        rounds.now = rounds.now + .seconds(10)
        var friend = try other(90)
        _ = try connect(&friend)
        for _ in 0..<150 { rounds.receive(friend.datagram(.ping(recordSeq: 5)), from: friend.endpoint) }
        #expect(try rounds.sent(to: friend).count == 99, "the first came with the handshake")
        #expect(rounds.node.counters.rateLimited == 100 + 51)
    }

    @Test("requests that can't be sent end at once, and those that wait for a silent peer with the first")
    mutating func requests() throws {
        func talk(_ ticket: UInt64, bytes: Int = 0) {
            rounds.node.talk(
                [UInt8](repeating: 1, count: bytes), protocolID: [8], to: peer.contact, ticket: ticket, now: rounds.now)
        }
        talk(1, bytes: 1200)
        rounds.node.reachable = .v6
        talk(2)
        #expect(
            rounds.node.takeEffects() == [.talkEnded(ticket: 1, response: nil), .talkEnded(ticket: 2, response: nil)])
        rounds.node.reachable = .all
        for ticket in 0...UInt64(DiscoveryV5.maxCalls) { talk(ticket) }
        func ended() -> [UInt64] {
            rounds.node.takeEffects().compactMap { if case .talkEnded(let ticket, nil) = $0 { ticket } else { nil } }
        }
        #expect(ended() == [1024])
        rounds.now = rounds.now + .seconds(1)
        rounds.node.deadlineReached(now: rounds.now)
        #expect(ended() == Array(0..<1024))
    }

    // MARK: Responses

    @Test("a response counts from the peer that was asked, and if it is of the kind that was asked for")
    mutating func strangersResponses() throws {
        let ping = try connect()
        var friend = try other(90)
        _ = try connect(&friend)
        rounds.receive(
            friend.datagram(.pong(recordSeq: 5, to: DiscoveryV5Tests.endpoint), requestID: ping), from: friend.endpoint)
        receive(.talkResponse([]), ping)
        receive(.nodes(total: 1, records: []), ping)
        #expect(rounds.node.counters.unsolicited == 3 && rounds.node.table.liveCount == 0)
        pong(ping)
        #expect(rounds.node.liveContacts == [peer.contact])
    }

    @Test("a record that isn't the node's own isn't taken for it")
    mutating func foreignRecord() throws {
        pong(try connect(), recordSeq: 9)
        let question = try question()
        #expect(question.distances == [0])
        var draft = NodeRecordDraft()
        draft.setAddress(peer.endpoint.ip)
        let record = try draft.signed(seq: 9, by: Sample.key(78))
        receive(.nodes(total: 1, records: [record.encoded]), question.id)
        #expect(rounds.node.takeEffects().contains(.found(peer.contact, by: .v5)))
    }

    @Test("a response has at most five packets, whatever it says, and sixteen nodes")
    mutating func longResponses() throws {
        pong(try connect())
        rounds.node.requestNodes(now: rounds.now)
        let question = try question()
        let number = try #require(question.id.number)
        var records: [[UInt8]] = []
        for number in 500..<900 as Range<UInt64> where records.count < 21 {
            let named = try other(number, ip: 0x2000_0001 + UInt32(number) << 16)
            if question.distances.contains(named.id.logDistance(to: peer.id)) { records.append(named.record.encoded) }
        }
        try #require(records.count == 21)
        for start in [0, 7, 14] { receive(.nodes(total: 200, records: Array(records[start..<start + 7])), question.id) }
        #expect(rounds.node.sides.v5?.calls[number]?.nodes.count == 16)
        receive(.nodes(total: 200, records: []), question.id)
        #expect(rounds.node.sides.v5?.calls[number] != nil)
        receive(.nodes(total: 200, records: []), question.id)
        #expect(rounds.node.sides.v5?.calls[number] == nil && rounds.node.counters.unsolicited == 0)
    }

    @Test("a request for nodes is answered with at most five packets")
    mutating func longAnswers() throws {
        _ = try connect()
        var draft = NodeRecordDraft()
        draft.set("padding", bytes: [UInt8](repeating: 1, count: 150))
        let record = try draft.signed(seq: 5, by: peer.key)
        let request = RecordRequest(peer: PeerV5(id: peer.id, endpoint: peer.endpoint), requestID: [9], distances: [1])
        let local = rounds.node.local
        rounds.node.sides.v5?.respond(to: request, with: [NodeRecord](repeating: record, count: 30), as: local)
        rounds.node.handleOutcomes(rounds.now)
        let answers = try rounds.sent(to: peer).compactMap(peer.open)
        #expect(answers.count == 5)
        for answer in answers {
            guard case .nodes(total: 5, let records) = answer.body, !records.isEmpty else {
                Issue.record("\(answer)")
                return
            }
        }
    }

    @Test("nodes of the local network aren't named to the internet", arguments: DiscoveryVersion.allCases)
    func localNodes(_ version: DiscoveryVersion) throws {
        for ip in [0x0a00_0005, 0x2000_0005] as [UInt32] {
            let named = try other(91, ip: ip)
            let distance = named.id.logDistance(to: rounds.node.id)
            var names = 0
            switch version {
            case .v4:
                var rounds = try DiscoveryV4Tests()
                try rounds.bond()
                rounds.node.table.add(
                    named.contact, from: .firstHand, isLive: true, by: .v4, now: rounds.now, random: &rounds.node.random
                )
                _ = rounds.node.takeEffects()
                rounds.receive(rounds.findNode(named.key.publicKey))
                for case .neighbors(let neighbors) in try rounds.sent().map(\.packet) {
                    names += neighbors.nodes.count { $0.publicKey == named.key.publicKey }
                }
            case .v5:
                var (copy, peer) = (self, peer)
                _ = try copy.connect(&peer)
                copy.rounds.node.table.add(
                    named.contact, from: .firstHand, isLive: true, by: .v5, now: copy.rounds.now,
                    random: &copy.rounds.node.random)
                copy.rounds.receive(peer.datagram(.findNode(distances: [distance])))
                for case .nodes(_, let records) in try copy.rounds.sent(to: peer).compactMap(peer.open).map(\.body) {
                    names += records.count { $0 == named.record.encoded }
                }
            }
            #expect(names == (ip == 0x0a00_0005 ? 0 : 1))
        }
    }
}
