import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Addresses that peers report can add candidates, but never update a known node.
@Suite("Unverified peer addresses")
struct UnverifiedAddressTests {
    private let liar = Node(900).id
    private let falseIP = "35.6.6.6"

    private func reportFalseAddress(_ node: Node, by reporter: NodeID? = nil, in rounds: inout Rounds) {
        let contact = NodeContact(
            publicKey: node.key.publicKey, ip: IPAddress(falseIP) ?? .loopback, udpPort: 0, tcpPort: 6666)
        _ = rounds.book.addCandidate(contact, from: .peerExchange(by: reporter ?? liar), now: rounds.now)
    }

    /// The node's contact at another address, with a record that lists `recordIP` or that address.
    private func moved(_ node: Node, to ip: String, seq: UInt64, recordIP: String? = nil) throws -> NodeContact {
        var draft = NodeRecordDraft()
        draft.setAddress(IPAddress(recordIP ?? ip))
        draft.set(NodeRecord.Key.tcp, integer: 30303)
        let record = try draft.signed(seq: seq, by: node.key)
        return NodeContact(
            publicKey: node.key.publicKey, ip: try #require(IPAddress(ip)), udpPort: 30303, tcpPort: 30303,
            record: record)
    }

    /// The address at which the node is dialed next, within a day.
    private func dialed(_ node: Node, _ rounds: inout Rounds) -> String? {
        for _ in 0..<1440 {
            if let target = rounds.dials(after: .seconds(60)).first(where: { $0.id == node.id }) {
                return target.endpoint.ip.description
            }
        }
        return nil
    }

    enum Knowledge: CaseIterable, Sendable {
        case operators, found, dialed, remembered, dialing, inbound
    }

    @Test("an unverified address never replaces a known one", arguments: Knowledge.allCases)
    func known(_ knowledge: Knowledge) {
        var rounds = Rounds()
        let node = Node(1)
        var connection: ConnectionID?
        switch knowledge {
        case .operators: rounds.book.addStatic(node.contact, now: rounds.now)
        case .found: rounds.book.addCandidate(node.contact, now: rounds.now)
        case .dialed, .remembered, .dialing:
            rounds.book.addCandidate(node.contact, now: rounds.now)
            let target = rounds.dials()[0]
            connection = target.connection
            if knowledge != .dialing { #expect(rounds.complete(target) == nil) }
        case .inbound:
            connection = rounds.accept(node).connection
            reportFalseAddress(node, in: &rounds)
            #expect(rounds.book.candidateCount == 0, "a connected peer counts as known")
            return
        }
        if knowledge == .remembered {
            rounds.now = rounds.now + .seconds(40)
            var next = Rounds()
            next.now = rounds.now
            #expect(next.book.restore(rounds.book.collectRecords(now: rounds.now), now: rounds.now).isEmpty)
            (rounds, connection) = (next, nil)
        }
        reportFalseAddress(node, in: &rounds)
        if let connection { rounds.book.disconnected(connection, .network, now: rounds.now) }
        reportFalseAddress(node, in: &rounds)
        #expect(dialed(node, &rounds) == "34.1.0.1")
    }

    @Test("a discovery response overrides an unverified address, and only a newer record overrides a dialed one")
    func ranks() throws {
        var rounds = Rounds()
        let node = Node(1)
        reportFalseAddress(node, in: &rounds)
        rounds.book.addCandidate(node.contact, now: rounds.now)
        let target = try #require(rounds.dials().first)
        #expect(target.endpoint == node.contact.tcpEndpoint)
        #expect(rounds.complete(target) == nil)
        let old = try moved(node, to: "36.1.1.1", seq: 1)
        // It responds at another address, which its record doesn't list.
        rounds.book.addCandidate(try moved(node, to: "36.1.1.1", seq: 2, recordIP: "36.9.9.9"), now: rounds.now)
        // A record that isn't newer.
        rounds.book.addCandidate(old, now: rounds.now)
        rounds.book.disconnected(target.connection, .network, now: rounds.now)
        #expect(dialed(node, &rounds) == "34.1.0.1")
        var next = Rounds()
        next.book.addCandidate(node.contact, now: next.now)
        let first = next.dials()[0]
        #expect(next.complete(first) == nil)
        next.book.addCandidate(try moved(node, to: "36.1.1.1", seq: 3), now: next.now)
        next.book.disconnected(first.connection, .network, now: next.now)
        #expect(dialed(node, &next) == "36.1.1.1")
    }

    @Test("only the operator can change a static node's address")
    func operators() throws {
        var rounds = Rounds()
        let node = Node(1)
        rounds.book.addStatic(node.contact, now: rounds.now)
        rounds.book.addCandidate(try moved(node, to: "36.1.1.1", seq: 9), now: rounds.now)
        let target = try #require(rounds.dials().first)
        #expect(target.endpoint == node.contact.tcpEndpoint)
        rounds.book.dialFailed(target.connection, now: rounds.now)
        let other = Node(1, ip: "37.1.1.1").contact
        rounds.book.addStatic(other, now: rounds.now)
        #expect(rounds.dials().first?.endpoint == other.tcpEndpoint)
    }

    @Test("a false address is dropped after one dial, and doesn't delay the real one")
    func falseAddress() throws {
        for cause in [nil, CloseCause.timeout(.handshake), .local(.unexpectedIdentity)] {
            var rounds = Rounds()
            let node = Node(1)
            reportFalseAddress(node, in: &rounds)
            let target = try #require(rounds.dials().first)
            #expect(target.endpoint.ip.description == falseIP)
            if let cause {
                rounds.book.disconnected(target.connection, cause, now: rounds.now)
            } else {
                rounds.book.dialFailed(target.connection, now: rounds.now)
            }
            #expect(rounds.book.candidateCount == 0)
            reportFalseAddress(node, in: &rounds)
            #expect(rounds.dials().isEmpty, "the false address is in backoff")
            rounds.book.addCandidate(node.contact, now: rounds.now)
            #expect(rounds.dials().first?.endpoint == node.contact.tcpEndpoint)
        }
    }

    @Test("an address that a dial has verified is treated like any other")
    func proved() throws {
        var rounds = Rounds()
        let node = Node(1)
        rounds.book.addCandidate(node.contact, from: .peerExchange(by: liar), now: rounds.now)
        let target = try #require(rounds.dials().first)
        #expect(rounds.complete(target) == nil)
        rounds.now = rounds.now + .seconds(40)
        rounds.book.disconnected(target.connection, .network, now: rounds.now)
        #expect(rounds.book.candidateCount == 1)
        #expect(rounds.book.collectRecords(now: rounds.now).count == 1)
        #expect(dialed(node, &rounds) == "34.1.0.1")
    }

    @Test("there is a quota per reporter and in total, and the largest reporter's entries are evicted first")
    func shares() {
        var limits = PeerLimits()
        (limits.maxCandidates, limits.maxHearsayPerPeer) = (400, 64)
        var rounds = Rounds(limits)
        for number in 1...250 { rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now) }
        func report(_ numbers: ClosedRange<UInt64>, by reporter: UInt64) -> Int {
            numbers.count { number in
                let node = Node(number, ip: "35.\(number / 250).\(number % 250).1")
                return rounds.book.addCandidate(
                    node.contact, from: .peerExchange(by: Node(reporter).id), now: rounds.now)
                    == nil
            }
        }
        #expect(report(1000...1100, by: 901) == 64)
        #expect(rounds.book.candidateCount == 314)
        // The total quota is 100, and the second reporter gets as many as the first one keeps.
        #expect(report(1200...1300, by: 902) == 50)
        #expect(rounds.book.candidateCount == 350)
        #expect(report(1400...1409, by: 903) == 10)
        #expect(rounds.book.candidateCount == 350)
        rounds.collect()
        let lost = rounds.events.compactMap { if case .candidateDropped(let id, .pushedOut) = $0 { id } else { nil } }
        #expect(lost.count == 24)
        #expect(Set(lost).isDisjoint(with: (1...250).map { Node(UInt64($0)).id }))
    }

    @Test("an unverified address never evicts a verified candidate")
    func full() {
        var limits = PeerLimits()
        limits.maxCandidates = 40
        var rounds = Rounds(limits)
        for number in 1...40 { rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now) }
        for number in 50...150 {
            reportFalseAddress(Node(UInt64(number)), by: Node(UInt64(1000 + number)).id, in: &rounds)
        }
        rounds.collect()
        #expect(!rounds.events.contains { if case .candidateDropped = $0 { true } else { false } })
        #expect(rounds.book.candidateCount == 40)
    }

    @Test("a report of a connected node adds no candidate and emits no event")
    func connected() {
        var rounds = Rounds()
        #expect(rounds.accept(Node(1)).reason == nil)
        let count = rounds.events.count
        rounds.book.addCandidate(Node(1).contact, from: .peerExchange(by: Node(2).id), now: rounds.now)
        rounds.collect()
        #expect(rounds.book.candidateCount == 0 && rounds.events.count == count)
    }

    @Test("unverified and special-purpose addresses don't survive a restart")
    func memory() {
        var rounds = Rounds()
        let node = Node(1)
        reportFalseAddress(node, in: &rounds)
        _ = rounds.accept(node)
        rounds.now = rounds.now + .seconds(40)
        #expect(rounds.book.collectRecords(now: rounds.now).isEmpty)
        var other = Rounds()
        other.book.addCandidate(Node(2, ip: "198.18.0.1").contact, now: other.now)
        #expect(other.complete(other.dials()[0]) == nil)
        other.now = other.now + .seconds(40)
        var next = Rounds()
        _ = next.book.restore(other.book.collectRecords(now: other.now), now: next.now)
        #expect(next.book.candidateCount == 0)
    }
}
