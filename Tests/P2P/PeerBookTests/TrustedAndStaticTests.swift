import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Trusted and static nodes are exempt from limits on addresses")
struct TrustedAndStaticTests {
    enum Role: CaseIterable {
        /// Trusted, with the address that it connects from in its URL.
        case trusted
        /// Trusted, with another address in its URL.
        case trustedElsewhere
        case staticNode
        /// Static, with a host name that isn't resolved yet.
        case staticByName
    }

    private func add(_ node: Node, as role: Role, to rounds: inout Rounds) {
        switch role {
        case .trusted, .trustedElsewhere:
            rounds.book.addTrusted(node.id, now: rounds.now)
            rounds.book.expect(node.id, at: role == .trusted ? node.contact.ip : .v4(0x0909_0909))
        case .staticNode: rounds.book.addStatic(node.contact, now: rounds.now)
        case .staticByName: rounds.book.addStatic(named: node.id, now: rounds.now)
        }
    }

    private func joins(_ node: Node, _ rounds: inout Rounds) -> Bool {
        let result = rounds.accept(node)
        return result.refusal == nil && result.reason == nil
    }

    /// Opens a connection that sends nothing.
    @discardableResult
    private func open(from ip: IPAddress, _ rounds: inout Rounds) -> ConnectionID {
        let connection: ConnectionID = rounds.nextConnection()
        _ = rounds.book.admitInbound(connection, from: Endpoint(ip: ip, port: 9), now: rounds.now)
        rounds.collect()
        return connection
    }

    private func complete(_ connection: ConnectionID, as node: Node, _ rounds: inout Rounds) -> DisconnectReason? {
        rounds.book.identified(connection, as: node.key.publicKey, now: rounds.now)
            ?? rounds.book.greeted(connection, now: rounds.now) ?? rounds.book.connected(connection, now: rounds.now)
    }

    @Test(arguments: Role.allCases, ["34.1.1.#", "34.1.1.1", "2a00:1:2:#::1", "2a00:1:2:3::#"])
    func fourteenConnectAtOnce(role: Role, pattern: String) {
        var rounds: Rounds = Rounds()
        let nodes: [Node] = (1...14).map { Node($0, ip: pattern.replacing("#", with: "\($0)")) }
        for node in nodes { add(node, as: role, to: &rounds) }
        let connections: [ConnectionID] = nodes.map { open(from: $0.contact.ip, &rounds) }
        for (node, connection) in zip(nodes, connections) { #expect(complete(connection, as: node, &rounds) == nil) }
        #expect(rounds.book.peerCount == 14)
    }

    @Test(arguments: Role.allCases)
    func reconnectsWithoutWaiting(role: Role) {
        var rounds: Rounds = Rounds()
        let node: Node = Node(1)
        add(node, as: role, to: &rounds)
        for _ in 0..<40 {
            let result = rounds.accept(node)
            #expect(result.refusal == nil && result.reason == nil)
            rounds.book.disconnected(result.connection, .network, now: rounds.now)
        }
    }

    @Test(arguments: Role.allCases)
    func passesTheBanOfItsAddressButAStrangerDoesNot(role: Role) {
        var rounds: Rounds = Rounds()
        _ = rounds.fill(1)
        for number in UInt64(11)...13 {
            let peer: ConnectionID = rounds.accept(Node(number, ip: "34.9.9.9")).connection
            _ = rounds.book.report(.invalidResponse, by: peer, now: rounds.now)
            rounds.now = rounds.now + .seconds(31)
        }
        let (node, stranger): (Node, Node) = (Node(1, ip: "34.9.9.9"), Node(2, ip: "34.9.9.9"))
        add(node, as: role, to: &rounds)
        #expect(rounds.accept(stranger).reason == .tooManyPeers)
        #expect(rounds.events.last == .inboundRefused(Endpoint(ip: node.contact.ip, port: 50_000), .addressBanned))
        #expect(joins(node, &rounds))
        #expect(rounds.book.peerCount == 2)
    }

    @Test(arguments: Role.allCases, ["34.1.1.1", "10.0.0.1"])
    func passesABoundedFloodFromItsOwnAddress(role: Role, ip: String) {
        var rounds: Rounds = Rounds()
        let node: Node = Node(1, ip: ip)
        add(node, as: role, to: &rounds)
        for _ in 0..<100 { open(from: node.contact.ip, &rounds) }
        #expect(100 - rounds.disconnects.count == (node.contact.ip.isLAN ? 38 : 1) + 18)
        let connection: ConnectionID = open(from: node.contact.ip, &rounds)
        for _ in 0..<10 { open(from: node.contact.ip, &rounds) }
        #expect(complete(connection, as: node, &rounds) == nil)
    }

    @Test func aFloodFromElsewhereDoesNotEvictItsHandshake() {
        var limits: PeerLimits = PeerLimits()
        (limits.maxPendingInbound, limits.maxPendingSessions) = (4, 0)
        var rounds: Rounds = Rounds(limits)
        let node: Node = Node(1)
        add(node, as: .staticNode, to: &rounds)
        let connection: ConnectionID = open(from: node.contact.ip, &rounds)
        func flood(from first: UInt32) {
            for group in first..<first + 40 { open(from: .v4(0x4000_0001 + group << 16), &rounds) }
        }
        flood(from: 0)
        #expect(rounds.book.identified(connection, as: node.key.publicKey, now: rounds.now) == nil)
        flood(from: 40)
        #expect(rounds.book.greeted(connection, now: rounds.now) == nil)
        #expect(rounds.book.connected(connection, now: rounds.now) == nil)
    }

    @Test func aThrottledStrangerHasABudgetOfKeyExchanges() {
        var rounds: Rounds = Rounds()
        add(Node(1), as: .trusted, to: &rounds)
        let (first, second): (Node, Node) = (Node(2, ip: "34.7.7.7"), Node(3, ip: "34.7.7.7"))
        #expect(joins(first, &rounds))
        let results = (0..<20).map { _ in rounds.accept(second) }
        #expect(results.count { $0.reason == .tooManyPeers } == 16 && results.count { $0.refusal == .throttled } == 4)
    }

    @Test func theExemptionEndsWithTheTrust() {
        var rounds: Rounds = Rounds()
        let node: Node = Node(1)
        add(node, as: .trusted, to: &rounds)
        rounds.book.disconnected(rounds.accept(node).connection, .network, now: rounds.now)
        rounds.book.removeTrusted(node.id)
        #expect(rounds.accept(node).refusal == .throttled)
    }

    @Test func trustedCandidatesOfOneSubnetAreAllDialed() {
        var rounds: Rounds = Rounds()
        for node in (1...12).map({ Node($0, ip: "34.1.1.\($0)") }) {
            add(node, as: .trusted, to: &rounds)
            rounds.book.addCandidate(node.contact, now: rounds.now)
        }
        #expect(rounds.dials().count == 12)
    }

    @Test func staticNodesWithoutASlotDoNotBlockATrustedOne() {
        var rounds: Rounds = Rounds(PeerLimits(maxPeers: 0))
        for number in UInt64(1)...20 { add(Node(number), as: .staticNode, to: &rounds) }
        add(Node(7), as: .trusted, to: &rounds)
        #expect(rounds.dials().map(\.id) == [Node(7).id])
    }

    @Test func aRestartingStaticNodeIsRedialedEveryFiveSeconds() throws {
        var rounds: Rounds = Rounds()
        add(Node(1), as: .staticNode, to: &rounds)
        var target: DialTarget = try #require(rounds.dials().first)
        #expect(rounds.complete(target) == nil)
        rounds.now = rounds.now + .seconds(30)
        rounds.book.disconnected(target.connection, .remote(.quitting), now: rounds.now)
        for _ in 0..<30 {
            target = try #require(rounds.dials(after: .seconds(5)).first)
            rounds.book.dialFailed(target.connection, now: rounds.now)
        }
    }

    @Test(arguments: [CloseCause.network, .remote(.tooManyPeers), .remote(.alreadyConnected)])
    func aStaticNodeThatMayThrottleIsRedialedEveryFiveSecondsForAMinute(cause: CloseCause) throws {
        var rounds = Rounds()
        add(Node(1), as: .staticNode, to: &rounds)
        let target = try #require(rounds.dials().first)
        #expect(rounds.complete(target) == nil)
        rounds.book.disconnected(target.connection, .network, now: rounds.now)
        for _ in 0..<12 {
            let again = try #require(rounds.dials(after: .seconds(5)).first)
            rounds.book.disconnected(again.connection, cause, now: rounds.now)
        }
        #expect(rounds.dials(after: .seconds(34)).isEmpty && rounds.dials(after: .seconds(1)).count == 1)
    }
}
