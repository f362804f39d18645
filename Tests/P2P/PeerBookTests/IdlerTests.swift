import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Idle peers")
struct IdlerTests {
    /// Fills the inbound slots. Only the first peer has contributed.
    private static func full(_ rounds: inout Rounds) -> [ConnectionID] {
        let peers = rounds.fill(4)
        rounds.book.credit(.firstTransaction, to: peers[0], now: rounds.now)
        return peers
    }

    @Test func aNewcomerEvictsAnIdlePeer() {
        var rounds = Rounds(PeerLimits(maxPeers: 6))
        _ = Self.full(&rounds)
        #expect(rounds.accept(Node(1)).reason == .tooManyPeers, "the peers aren't idle yet")
        rounds.now = rounds.now + .seconds(31)
        #expect(rounds.accept(Node(2)).reason == nil)
        #expect(rounds.events.contains(.rotated(Node(201).id)), "the oldest without a contribution")
        #expect(rounds.book.inboundCount == 4)
    }

    /// On a quiet network every peer is idle, and newcomers must not evict each other endlessly.
    @Test func evictionOfIdlePeersIsRateLimited() {
        var rounds = Rounds(PeerLimits(maxPeers: 24))
        _ = rounds.fill(16)
        func welcomed(_ numbers: Range<UInt64>) -> Int { numbers.count { rounds.accept(Node($0)).reason == nil } }
        rounds.now = rounds.now + .seconds(31)
        #expect(welcomed(1..<17) == 6, "a quarter of the slots")
        rounds.now = rounds.now + .seconds(31)
        #expect(welcomed(31..<41) == 4, "only the guests, after guestAge")
        rounds.now = rounds.now + .seconds(180)
        #expect(welcomed(51..<61) == 1 + 3, "this one is among the newest now")
    }

    /// An eclipsed node has nothing to contribute. It must be admitted briefly, to fetch the blocks that it lacks.
    @Test func theNewestPeersWithoutAContributionAreGuests() {
        var rounds = Rounds(PeerLimits(maxPeers: 24))
        let peers = rounds.fill(16)
        rounds.now = rounds.now + .milliseconds(1_999)
        #expect(rounds.accept(Node(1)).reason == .tooManyPeers, "no guest has reached guestAge")
        rounds.now = rounds.now + .milliseconds(1)
        rounds.book.credit(.firstTransaction, to: peers[15], now: rounds.now)
        for number in UInt64(2)...5 { #expect(rounds.accept(Node(number)).reason == nil) }
        let gone = rounds.events.compactMap { if case .rotated(let id) = $0 { id } else { nil } }
        #expect(
            gone == (211...214).map { Node($0).id }, "the oldest guest first; a contributor isn't a guest"
        )
        #expect(rounds.accept(Node(6)).reason == .tooManyPeers, "the others keep their slots")
        rounds.now = rounds.now + .seconds(2)
        #expect(rounds.accept(Node(7)).reason == nil)
        #expect(rounds.events.contains(.rotated(Node(2).id)))
    }

    @Test(
        "while no peer delivers blocks, the newest dialed peers are replaced by other candidates")
    func trials() {
        func dropped(others: UInt64, credit: Merit?, expectsBlocks: Bool = true) -> Int {
            // Eight dialed slots.
            var rounds = Rounds(PeerLimits(maxPeers: 24))
            rounds.book.setHeldUp(expectsBlocks ? false : nil, now: rounds.now)
            for number in UInt64(1)...8 { rounds.book.addCandidate(Node(number).contact, now: rounds.now) }
            let targets = rounds.dials()
            for target in targets { #expect(rounds.complete(target) == nil) }
            for number in 0..<others { rounds.book.addCandidate(Node(11 + number).contact, now: rounds.now) }
            if let credit { rounds.book.credit(credit, to: targets[0].connection, now: rounds.now) }
            rounds.now = rounds.now + .milliseconds(4_999)
            rounds.book.deadlineReached(now: rounds.now)
            #expect(rounds.book.dialedCount == 8, "no trial has ended yet")
            rounds.now = rounds.now + .milliseconds(1)
            rounds.book.deadlineReached(now: rounds.now)
            return 8 - rounds.book.dialedCount
        }
        #expect(dropped(others: 10, credit: nil) == 3)
        #expect(dropped(others: 2, credit: nil) == 2)
        #expect(dropped(others: 0, credit: nil) == 0, "there are no other candidates")
        #expect(
            dropped(others: 10, credit: .firstTransaction) == 3, "transactions don't show that a peer has the chain")
        #expect(dropped(others: 10, credit: .firstBlock) == 0)
        #expect(dropped(others: 10, credit: nil, expectsBlocks: false) == 0, "a consensus client delivers them")
    }

    /// With eight dialed peers and ten other candidates, returns the number of slots freed after `trialAge`.
    private static func freed(isLAN: Bool, isHeldUp: Bool, isSyncing: Bool = false, credit: Merit? = nil) -> Int {
        func node(_ number: UInt64) -> Node { Node(number, ip: isLAN ? "10.0.0.\(number)" : nil) }
        var rounds = Rounds(PeerLimits(maxPeers: 24))
        for number in UInt64(1)...8 { rounds.book.addCandidate(node(number).contact, now: rounds.now) }
        let targets = rounds.dials()
        for target in targets { #expect(rounds.complete(target) == nil) }
        for number in UInt64(11)...20 { rounds.book.addCandidate(node(number).contact, now: rounds.now) }
        if let credit { for target in targets { rounds.book.credit(credit, to: target.connection, now: rounds.now) } }
        rounds.book.isSyncing = isSyncing
        rounds.book.setHeldUp(isHeldUp, now: rounds.now)
        rounds.now = rounds.now + .milliseconds(4_999)
        rounds.book.deadlineReached(now: rounds.now)
        #expect(rounds.book.dialedCount == 8, "no trial has ended yet")
        rounds.now = rounds.now + .milliseconds(1)
        rounds.book.deadlineReached(now: rounds.now)
        return 8 - rounds.book.dialedCount
    }

    /// A peer that forwarded one block may withhold the next, and a peer that announces distant heads makes the node
    /// believe that it is syncing.
    @Test("while the chain is stalled, trials run regardless of contributions, and on local networks too")
    func trialsWhileHeldUp() {
        for isLAN in [false, true] {
            for credit in [nil, Merit.firstTransaction, .firstBlock] {
                #expect(Self.freed(isLAN: isLAN, isHeldUp: true, credit: credit) == 3)
            }
            #expect(Self.freed(isLAN: isLAN, isHeldUp: true, isSyncing: true) == 3)
            #expect(Self.freed(isLAN: isLAN, isHeldUp: false, isSyncing: true) == 0)
        }
        #expect(Self.freed(isLAN: true, isHeldUp: false) == 0, "the network may just be quiet")
    }

    @Test("on a local network, only a newcomer that is behind evicts a guest")
    func guestsOfLocalNetworks() {
        func node(_ number: UInt64) -> Node { Node(number, ip: "10.0.0.\(number)") }
        var rounds = Rounds(PeerLimits(maxPeers: 24))
        for number in UInt64(200)..<216 { #expect(rounds.accept(node(number)).reason == nil) }
        rounds.now = rounds.now + .milliseconds(1_999)
        #expect(rounds.accept(node(1), isBehind: true).reason == .tooManyPeers, "no guest has reached guestAge")
        rounds.now = rounds.now + .milliseconds(1)
        #expect(rounds.accept(node(2)).reason == .tooManyPeers)
        #expect(rounds.accept(node(3), isBehind: true).reason == nil)
        #expect(rounds.events.contains(.rotated(node(212).id)), "the oldest guest")
    }

    /// A node that has delivered blocks before evicts a peer that has contributed less, unless it is ignored.
    @Test func anIgnoredNodeGetsNoCreditForEarlierSessions() {
        for offences in [0, 2] {
            var rounds = Rounds(PeerLimits(maxPeers: 6))
            _ = rounds.fill(3, from: 100)
            rounds.book.addCandidate(Node(1).contact, now: rounds.now)
            let peer = rounds.accept(Node(1)).connection
            rounds.book.credit(.firstBlock, to: peer, now: rounds.now)
            _ = rounds.book.collectRecords(now: rounds.now)
            for _ in 0..<offences { _ = rounds.book.report(.unsolicitedResponse, by: peer, now: rounds.now) }
            rounds.book.disconnected(peer, .remote(.quitting), now: rounds.now)
            #expect(rounds.accept(Node(2)).reason == nil)
            rounds.now = rounds.now + .seconds(31)
            for connection in (1...5).map({ ConnectionID(rawValue: $0) }) {
                rounds.book.credit(.usefulResponse, to: connection, bytes: 100, now: rounds.now)
            }
            #expect(rounds.accept(Node(1)).reason == (offences == 0 ? nil : .tooManyPeers))
        }
    }

    @Test func aContributingPeerIsNotEvicted() {
        var rounds = Rounds(PeerLimits(maxPeers: 6))
        let peers = Self.full(&rounds)
        for peer in peers { rounds.book.credit(.usefulResponse, to: peer, bytes: 100, now: rounds.now) }
        rounds.now = rounds.now + .seconds(31)
        #expect(rounds.accept(Node(1)).reason == .tooManyPeers)
        #expect(!rounds.events.contains { if case .rotated = $0 { true } else { false } })
    }

    @Test func aTrustedPeerMayIdle() {
        var rounds = Rounds(PeerLimits(maxPeers: 6))
        _ = Self.full(&rounds)
        for number in UInt64(200)..<204 { rounds.book.addTrusted(Node(number).id, now: rounds.now) }
        rounds.now = rounds.now + .seconds(31)
        #expect(rounds.accept(Node(1)).reason == .tooManyPeers)
    }

    @Test func aQuarterOfIdleDialedPeersIsReplacedWhenSlotsAreFull() {
        // Eight dialed slots.
        for count in [7, 8] {
            var rounds = Rounds(PeerLimits(maxPeers: 24))
            for number in 1...UInt64(count) { rounds.book.addCandidate(Node(number).contact, now: rounds.now) }
            for target in rounds.dials() { #expect(rounds.complete(target) == nil) }
            rounds.now = rounds.now + .seconds(30)
            rounds.book.deadlineReached(now: rounds.now)
            #expect(rounds.book.dialedCount == (count == 8 ? 6 : 7))
        }
    }
}
