import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

/// One machine and peers made of single packets.
@Suite struct DiscoveryV5Tests {
    static let endpoint = Endpoint(ip: .v4(0x0808_0202), port: 30303)

    var node: NodeDiscovery
    var now = Sample.start
    /// A copy for each test to change.
    let stranger: RawPeerV5

    init() throws {
        node = try Self.node()
        stranger = try RawPeerV5(77, Self.endpoint, of: node.localRecord.publicKey)
        node.deadlineReached(now: now)
        #expect(node.takeEffects().isEmpty)
    }

    static func node(bootnodes: [NodeContact] = []) throws -> NodeDiscovery {
        try NodeDiscovery(
            key: Sample.key(1), versions: .v5, ip: .v4(0x0808_0101), udpPort: 30303, tcpPort: 30304,
            bootnodes: bootnodes, random: NodeRandom(seed: 1), now: Sample.start)
    }

    /// The datagrams to a peer since the last call, unmasked.
    mutating func sent(to peer: RawPeerV5) throws -> [PacketV5] {
        try node.takeEffects().compactMap { effect throws -> PacketV5? in
            guard case .send(let datagram, peer.endpoint) = effect else { return nil }
            return try PacketV5(datagram: datagram[...], to: peer.id)
        }
    }

    @discardableResult
    mutating func receive(_ datagram: [UInt8], from source: Endpoint? = nil) -> Bool {
        node.receive(datagram[...], from: source ?? Self.endpoint, now: now)
    }

    mutating func challenge(_ peer: inout RawPeerV5) throws -> PacketV5 {
        receive(peer.probe(), from: peer.endpoint)
        let packets = try sent(to: peer)
        try #require(packets.count == 1)
        guard case .whoareyou = packets[0].authdata else { throw NoSession() }
        return packets[0]
    }

    struct NoSession: Error {}

    /// A session with a peer; the responses to its first ping are taken out.
    mutating func connect(_ peer: inout RawPeerV5) throws {
        let challenge = try challenge(&peer)
        receive(try peer.handshake(challenge, .ping(recordSeq: 5)), from: peer.endpoint)
        let pong = try #require(try sent(to: peer).first.flatMap(peer.open))
        guard case .pong = pong.body else { throw NoSession() }
    }

    @Test mutating func aHandshakeIsAnsweredAndThenReturned() throws {
        var peer = stranger
        let challenge = try challenge(&peer)
        receive(try peer.handshake(challenge, .ping(recordSeq: 5), requestID: []))
        let messages = try sent(to: peer).compactMap(peer.open)
        #expect(messages.first == MessageV5(requestID: [], .pong(recordSeq: node.localRecord.seq, to: peer.endpoint)))
        guard messages.count == 2, case .ping = messages[1].body else {
            Issue.record("\(messages)")
            return
        }
        #expect(node.table.liveCount == 0, "a node is relayed when it has answered")
        receive(peer.datagram(.pong(recordSeq: 5, to: Self.endpoint), requestID: messages[1].requestID))
        #expect(node.takeEffects() == [.found(peer.contact, by: .v5)])
        #expect(node.liveContacts == [peer.contact])
    }

    /// The sender may have sent several messages at once: all get the same answer, and none more than it has sent.
    @Test mutating func whoareyouIsRepeated() throws {
        var peer = stranger
        let probe = peer.probe()
        receive(probe)
        let first = node.takeEffects()
        receive(peer.probe())
        #expect(node.takeEffects() == first)
        guard case .send(let answer, _) = first.first else {
            Issue.record("no answer")
            return
        }
        #expect(answer.count == 63 && probe.count > answer.count)
        now = now + .seconds(1)
        receive(probe)
        #expect(node.takeEffects() != first)
    }

    @Test mutating func aSessionIsOneEndpoints() throws {
        var peer = stranger
        try connect(&peer)
        let elsewhere = Endpoint(ip: Self.endpoint.ip, port: 4)
        receive(peer.datagram(.ping(recordSeq: 5)), from: elsewhere)
        let effects = node.takeEffects()
        guard effects.count == 1, case .send(let datagram, elsewhere) = effects[0] else {
            Issue.record("\(effects)")
            return
        }
        guard case .whoareyou = try PacketV5(datagram: datagram[...], to: peer.id).authdata else {
            Issue.record("no WHOAREYOU")
            return
        }
    }

    enum Fault: CaseIterable, Sendable { case late, signature, record, noRecord, noChallenge }

    @Test(arguments: Fault.allCases)
    mutating func aFalseHandshakeBeginsNoSession(_ fault: Fault) throws {
        var peer = stranger
        let challenge = try challenge(&peer)
        var false_ = peer
        switch fault {
        case .late:
            // Up to 4 s, a handshake may have come over a slow link.
            now = now + .seconds(4)
            receive(try false_.handshake(challenge, .ping(recordSeq: 5)))
        case .signature: receive(try false_.handshake(challenge, .ping(recordSeq: 5), signedBy: Sample.key(5)))
        case .record:
            let other = try RawPeerV5(78, Self.endpoint, of: node.localRecord.publicKey).record
            receive(try false_.handshake(challenge, .ping(recordSeq: 5), record: other.encoded))
        case .noRecord: receive(try false_.handshake(challenge, .ping(recordSeq: 5), record: []))
        case .noChallenge:
            receive(
                try false_.handshake(challenge, .ping(recordSeq: 5)), from: Endpoint(ip: .v4(0x0808_0203), port: 30303))
        }
        #expect(node.takeEffects().isEmpty)
        // Strangers can send such packets with the peer's address, so its own one still counts.
        guard fault != .late else { return }
        receive(try peer.handshake(challenge, .ping(recordSeq: 5)))
        #expect(try sent(to: peer).compactMap(peer.open).count == 2)
    }

    @Test mutating func itsRecordAndNodesByDistance() throws {
        var peer = stranger
        try connect(&peer)
        receive(peer.datagram(.findNode(distances: [0, 0, 999]), requestID: [9]))
        let own = MessageV5.Body.nodes(total: 1, records: [node.localRecord.encoded])
        #expect(try sent(to: peer).compactMap(peer.open) == [MessageV5(requestID: [9], own)])

        // Twenty live nodes, and as many whose addresses are unverified.
        var distances: Set<Int> = []
        for number in 0..<40 as Range<UInt64> {
            let endpoint = Endpoint(ip: .v4(0x2000_0001 + UInt32(number) << 16), port: 30303)
            let other = try RawPeerV5(number + 500, endpoint, of: node.localRecord.publicKey)
            node.table.add(
                other.contact, from: .firstHand, isLive: number < 20, by: .v5, now: now, random: &node.random)
            if number < 20 { distances.insert(other.id.logDistance(to: node.id)) }
        }
        receive(peer.datagram(.findNode(distances: distances.sorted()), requestID: [10]))
        let answers = try sent(to: peer).compactMap(peer.open)
        var found: [NodeRecord] = []
        for answer in answers {
            guard case .nodes(let total, let records) = answer.body else { continue }
            #expect(Int(total) == answers.count && (1...5).contains(total))
            found += try records.map { try NodeRecord(encoded: $0) }
        }
        #expect(found.count == 16 && Set(found.map(\.id)).count == 16)
        #expect(found.allSatisfy { node.table[$0.id]?.isLive == true })
        // Without any, there is one empty packet.
        receive(peer.datagram(.findNode(distances: [3]), requestID: [11]))
        let none = MessageV5(requestID: [11], .nodes(total: 1, records: []))
        #expect(try sent(to: peer).compactMap(peer.open) == [none])
    }

    @Test mutating func requestsOfApplicationsAreAnsweredByTheOwner() throws {
        var peer = stranger
        try connect(&peer)
        receive(peer.datagram(.talkRequest(protocolID: [1], message: [2, 3]), requestID: [4]))
        guard case .talkRequested(let request) = node.takeEffects().first else {
            Issue.record("no request")
            return
        }
        #expect(request.protocolID == [1] && request.message == [2, 3] && request.sender == peer.id)
        node.respond(to: request, with: [5], now: now)
        #expect(try sent(to: peer).compactMap(peer.open) == [MessageV5(requestID: [4], .talkResponse([5]))])
        // A response that no packet has room for is sent empty.
        node.respond(to: request, with: [UInt8](repeating: 1, count: 1200), now: now)
        #expect(try sent(to: peer).compactMap(peer.open) == [MessageV5(requestID: [4], .talkResponse([]))])

        node.talk([7], protocolID: [8], to: peer.contact, ticket: 9, now: now)
        let sent = try #require(try sent(to: peer).compactMap(peer.open).first)
        #expect(sent.body == .talkRequest(protocolID: [8], message: [7]))
        receive(peer.datagram(.talkResponse([6]), requestID: sent.requestID))
        #expect(node.takeEffects() == [.talkEnded(ticket: 9, response: [6])])
        node.talk([7], protocolID: [8], to: peer.contact, ticket: 10, now: now)
        _ = node.takeEffects()
        now = now + .seconds(1)
        node.deadlineReached(now: now)
        #expect(node.takeEffects().contains(.talkEnded(ticket: 10, response: nil)))
    }

    /// A bootnode answers the first lookup with nodes of all kinds.
    @Test mutating func onlyWantedNodesAreTakenFromAResponse() throws {
        var boot = try RawPeerV5(50, Self.endpoint, of: node.localRecord.publicKey)
        node = try Self.node(bootnodes: [boot.contact])
        node.deadlineReached(now: now)
        let probe = try #require(try sent(to: boot).first)
        let whoareyou = boot.packet(.whoareyou(idNonce: boot.random.bytes(16), recordSeq: 0), nonce: probe.nonce)
        receive(whoareyou.masked(for: node.id, message: []), from: boot.endpoint)
        let answer = try #require(try sent(to: boot).first)
        guard case .handshake(let handshake) = answer.authdata else {
            Issue.record("no handshake")
            return
        }
        #expect(handshake.record == node.localRecord.encoded)
        let keys = SessionKeysV5(
            secret: try boot.key.sharedPoint(with: PublicKey(compressed: handshake.ephemeralKey)),
            challenge: whoareyou.head, initiator: node.id, recipient: boot.id)
        boot.session = (keys.recipient, keys.initiator)
        let request = try #require(boot.open(answer))
        guard case .findNode(let distances) = request.body else {
            Issue.record("\(request)")
            return
        }
        #expect(distances.first == node.id.logDistance(to: boot.id) && distances.count == 3)
        var wanted: [RawPeerV5] = []
        var unwanted: [RawPeerV5] = []
        for number in 0..<60 as Range<UInt64> {
            let endpoint = Endpoint(ip: .v4(0x2000_0001 + UInt32(number) << 16), port: 30303)
            let other = try RawPeerV5(number + 500, endpoint, of: node.localRecord.publicKey)
            if distances.contains(other.id.logDistance(to: boot.id)) {
                if wanted.count < 2 { wanted.append(other) }
            } else if unwanted.count < 2 {
                unwanted.append(other)
            }
        }
        let local = try RawPeerV5(700, Endpoint(ip: .loopback, port: 30303), of: node.localRecord.publicKey)
        let records = (unwanted + [local] + wanted + wanted).map(\.record.encoded) + [[0xc0]]
        receive(boot.datagram(.nodes(total: 1, records: records), requestID: request.requestID), from: boot.endpoint)
        #expect(Set(node.table.entries.map(\.contact.id)) == Set([boot.id] + wanted.map(\.id)))
        // The response is complete.
        let before = node.counters.unsolicited
        receive(boot.datagram(.nodes(total: 1, records: records), requestID: request.requestID), from: boot.endpoint)
        #expect(node.counters.unsolicited == before + 1)
    }

    /// Each damaged form of each packet, and any plaintext in a session: errors, no traps, no more bytes than came.
    @Test mutating func hostilePacketsHaveNoEffect() throws {
        var peer = stranger
        let challenge = try challenge(&peer)
        var friend = try RawPeerV5(90, Endpoint(ip: .v4(0x0909_0909), port: 30303), of: node.localRecord.publicKey)
        try connect(&friend)
        let whoareyou = peer.packet(.whoareyou(idNonce: peer.random.bytes(16), recordSeq: 0))
        let datagrams = [
            try peer.handshake(challenge, .ping(recordSeq: 5)), peer.probe(),
            whoareyou.masked(for: node.id, message: []),
            friend.datagram(.findNode(distances: [0])),
        ]
        for datagram in datagrams {
            for count in stride(from: 0, to: datagram.count, by: 3) {
                try checkAnswer(to: Array(datagram.prefix(count)))
            }
            for bit in stride(from: 0, to: datagram.count * 8, by: 13) {
                var flipped = datagram
                flipped[bit / 8] ^= 1 << (bit % 8)
                try checkAnswer(to: flipped)
            }
        }
        for body in WireV5Tests.messages {
            let plaintext = MessageV5(requestID: [1], body).encoded
            for index in plaintext.indices {
                for value in [0, 0x7f, 0x80, 0xb8, 0xc0, 0xf8, 0xff] as [UInt8] {
                    var damaged = plaintext
                    damaged[index] = value
                    node.receive(friend.datagram(plaintext: damaged)[...], from: friend.endpoint, now: now)
                }
                now = now + .milliseconds(50)
            }
        }
        _ = node.takeEffects()
    }

    private func checkAnswer(to datagram: [UInt8]) throws {
        var copy = node
        copy.receive(datagram[...], from: Self.endpoint, now: now)
        var bytes = 0
        for case .send(let answer, _) in copy.takeEffects() { bytes += answer.count }
        #expect(bytes <= datagram.count)
    }

    /// One machine with many identities has its share of the sessions, and the others keep theirs.
    @Test func sessionsAreBounded() {
        var table = SessionTableV5()
        let session = SessionV5(writingKey: [], readingKey: [], contact: nil)
        func peer(_ number: Int, _ ip: UInt32) -> PeerV5 {
            PeerV5(
                id: Sample.id(at: 256, from: NodeID(), salt: UInt64(number)), endpoint: Endpoint(ip: .v4(ip), port: 1))
        }
        let honest = peer(0, 0x0808_0808)
        table.insert(session, of: honest)
        for number in 1...500 { table.insert(session, of: peer(number, 0x0909_0909)) }
        #expect(table.count == 1 + SessionTableV5.maxPerSource)
        #expect(table[honest] != nil && table[peer(500, 0x0909_0909)] != nil && table[peer(1, 0x0909_0909)] == nil)
        for number in 0..<5000 { table.insert(session, of: peer(number, UInt32(number) << 8)) }
        #expect(table.count <= 2 * SessionTableV5.capacity)
    }
}
