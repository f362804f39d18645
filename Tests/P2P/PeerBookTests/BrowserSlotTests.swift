import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Slots for browser tabs")
struct BrowserSlotTests {
    private static func rounds(maxPeers: Int = 3, maxBrowsers: Int = 20) -> Rounds {
        var limits = PeerLimits(maxPeers: maxPeers)
        limits.maxBrowsers = maxBrowsers
        return Rounds(limits)
    }

    @Test func tabsAndNodesNeverTakeEachOthersSlots() {
        var rounds = Self.rounds()
        for number in UInt64(1)...19 { #expect(rounds.accept(Node(number), isBrowser: true).reason == nil) }
        #expect(rounds.book.peerCount == 0 && rounds.book.lacksDialedPeers)
        #expect(rounds.book.reputations(now: rounds.now).count == 19)
        // The oldest idle peer is evicted first, so the tabs must be older than the nodes.
        rounds.now = rounds.now + .seconds(60)
        for number in UInt64(31)...32 { #expect(rounds.accept(Node(number)).reason == nil) }
        #expect(rounds.accept(Node(20), isBrowser: true).reason == nil)
        // Newcomers evict idle peers, but only those of their own kind.
        rounds.now = rounds.now + .seconds(3600)
        #expect(rounds.accept(Node(21), isBehind: true, isBrowser: true).reason == .tooManyPeers)
        #expect(rounds.disconnects.isEmpty)
        for number in UInt64(33)...40 { _ = rounds.accept(Node(number), isBehind: true) }
        #expect(!rounds.disconnects.isEmpty && !rounds.disconnects.contains { $0.0.isBrowser })
    }

    @Test func aNodeWithoutBrowserSlotsRefusesTabs() {
        var rounds = Rounds()
        #expect(rounds.accept(Node(1), isBrowser: true).reason == .tooManyPeers)
    }

    @Test func theTabLimitOfASubnetDoesNotApplyToItsNodes() {
        var rounds = Self.rounds(maxPeers: 50, maxBrowsers: 100)
        let refusals = (UInt64(1)...11).map { rounds.accept(Node($0, ip: "34.1.0.1"), isBrowser: true).refusal }
        #expect(refusals == Array(repeating: nil, count: 10) + [.subnetFull])
        let node = rounds.accept(Node(12, ip: "34.1.0.1"))
        #expect(node.refusal == nil && node.reason == nil)
    }

    @Test func silentTabsAreBoundedAndEvictNoPendingNode() {
        var rounds = Self.rounds()
        func admit(_ number: UInt64, isBrowser: Bool) -> InboundRefusal? {
            let id = isBrowser ? rounds.nextConnection().markedNonTCP(isBrowser: true) : rounds.nextConnection()
            defer { rounds.collect() }
            return rounds.book.admitInbound(id, from: Node(number).contact.tcpEndpoint, now: rounds.now)
        }
        for number in UInt64(1)...49 { #expect(admit(number, isBrowser: false) == nil) }
        for number in UInt64(1)...200 { #expect(admit(number, isBrowser: true) == nil) }
        #expect(admit(250, isBrowser: false) == nil)
        #expect(rounds.disconnects.count == 150 && rounds.disconnects.allSatisfy { $0.0.isBrowser })
    }

    /// Any web page can make the browser of a node's operator send anything.
    @Test func aTabsOffencesNeverCountAgainstItsAddress() {
        var rounds = Self.rounds()
        _ = rounds.fill(2)
        let ip = Node(1).contact.ip
        for number in UInt64(1)...30 {
            let tab = rounds.accept(Node(number, ip: "\(ip)"), isBrowser: true)
            #expect(tab.refusal == nil && tab.reason == nil)
            if let offence = [Offence.malformedMessage, .invalidBlock, nil][Int(number % 3)] {
                let verdict = rounds.book.report(offence, by: tab.connection, now: rounds.now)
                #expect(verdict == .disconnect(ReputationTable.standard[offence].reason))
            }
            rounds.book.disconnected(tab.connection, .protocolError(.corruptCompression), now: rounds.now)
        }
        // Relayed peers have the unspecified address.
        #expect([ip, .unspecified].allSatisfy { rounds.book.subnetScore(of: $0, now: rounds.now) == 0 })
        #expect(rounds.book.bans(now: rounds.now).isEmpty)
        #expect(rounds.accept(Node(99, ip: "\(ip)")).refusal == nil)
    }
}
