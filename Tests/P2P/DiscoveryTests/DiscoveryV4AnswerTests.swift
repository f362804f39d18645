import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

/// How often strangers are answered and listened to, beside the limits for all (`DiscoveryV4LimitTests`).
@Suite("discv4: how often")
struct DiscoveryV4AnswerTests {
    let now = Sample.start

    @Test("a peer gets a hundred answers at once")
    func requestsOfAPeer() throws {
        var rounds = try DiscoveryV4Tests()
        try rounds.bond()
        _ = rounds.node.takeEffects()
        for _ in 0..<120 { rounds.receive(rounds.findNode()) }
        #expect(try rounds.neighborCount() == 100)
        #expect(rounds.node.counters.rateLimited == 20)
    }

    /// A pong is larger than a ping, and the address may be that of a victim whom others have named.
    @Test("a node that was contacted gets one pong before it has proved its endpoint")
    func earlyAnswers() throws {
        var rounds = try DiscoveryV4QueryTests()
        _ = try rounds.sent()
        rounds.receive(rounds.ping())
        let packets = try rounds.sent()
        guard packets.count == 1, case .pong = packets[0].packet else {
            Issue.record("\(packets)")
            return
        }
        rounds.receive(rounds.ping())
        #expect(try rounds.sent().isEmpty)
    }

    /// Awaited responses aren't subject to the rate limits, so that no flood suppresses them.
    @Test("eight pongs are awaited for a ping, from the address that it was sent to")
    func awaitedPongs() {
        let contact = Sample.contact(1)
        let hash = Keccak256.hash([1])
        var pings = PendingPings(capacity: 4)
        let ping = PendingPings.Ping(contact: contact, hash: hash, sentAt: now, isReturn: false)
        pings.insert(ping, deadline: now + .seconds(1))
        let foreign = [
            pings.admitPong(to: hash, from: .v4(0x0808_0808)), pings.admitPong(to: Hash32(), from: contact.ip),
        ]
        #expect(foreign == [false, false])
        let admitted = (0..<20).count { _ in pings.admitPong(to: hash, from: contact.ip) }
        #expect(admitted == 8)
    }

    @Test("64 datagrams are awaited for a query, of the kind and from the address that it was sent to")
    func awaitedResponses() {
        let contact = Sample.contact(1)
        let hash = Keccak256.hash([1])
        var query = QueryV4(contact: contact, kind: .record)
        query.hashes = [hash]
        #expect(!query.isAnswered(by: .recordRequest(hash), from: contact.ip), "nothing was sent yet")
        query.phase = .awaitingReply
        #expect(query.isAnswered(by: .recordRequest(hash), from: contact.ip))
        #expect(!query.isAnswered(by: .recordRequest(hash), from: .v4(0x0808_0808)))
        #expect(!query.isAnswered(by: .recordRequest(Hash32()), from: contact.ip))
        #expect(!query.isAnswered(by: .findNode, from: contact.ip))
        query.opened = 64
        #expect(!query.isAnswered(by: .recordRequest(hash), from: contact.ip))
    }

    @Test("a node that is named again and again is pinged once in ten minutes, at each endpoint")
    func namedAgain() {
        var queue = VerificationQueue()
        func isPinged(_ contact: NodeContact, after seconds: Int64) -> Bool {
            queue.add(contact, by: .v4, now: now + .seconds(seconds))
            return queue.popFirst() != nil
        }
        var contact = Sample.contact(1)
        #expect([0, 1, 600, 601].map { isPinged(contact, after: $0) } == [true, false, false, true])
        contact.udpPort = 4444
        #expect(isPinged(contact, after: 602))
    }

    @Test("a record is fetched once at a time")
    func oneFetch() {
        var queue = RecordFetchQueue()
        let results = (0..<300 as Range<UInt16>).map { queue.add(Sample.contact($0), by: .v4) }
        #expect(results.count { $0 } == 256)
        let first = queue.popFirst()
        #expect(queue.add(Sample.contact(0), by: .v4) == true, "it is being fetched")
        var count = 0
        while queue.popFirst() != nil { count += 1 }
        #expect(first != nil && count == 255)
        queue.ended(Sample.contact(0).id)
        _ = queue.add(Sample.contact(0), by: .v4)
        #expect(queue.popFirst() != nil)
    }

    @Test("neither an address that the operator has set nor one that is useless in a record is learned")
    func statedEndpoints() {
        func isLearned(_ ip: IPAddress, _ learned: AddressFamilies) -> Bool {
            var endpoint = LocalEndpoint(addresses: [], learning: learned, udpPort: 30303, tcpPort: 30303)
            return (0..<12 as Range<UInt32>).contains { host in
                let voter = ip.isV4 ? IPAddress.v4(0x0909_0001 + host << 8) : .v6(0xfd00 << 48, UInt64(2 + host))
                return endpoint.stated(Endpoint(ip: ip, port: 30303), by: voter, isVote: true, now: now)
            }
        }
        #expect(isLearned(.v4(0x0808_0808), .all) && !isLearned(.v4(0x0808_0808), .v6))
        #expect(isLearned(.v6(0xfd00 << 48, 1), .all) && !isLearned(.v6(0xfe80 << 48, 1), .all))
    }
}
