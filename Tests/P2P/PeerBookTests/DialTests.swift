import StarlingDevP2P
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

@Suite struct DialTests {
    @Test func aCandidateIsDialedAtOnce() {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        let targets = rounds.dials()
        #expect(targets.map(\.id) == [Node(1).id])
        #expect(targets.first?.endpoint == Endpoint("34.1.0.1:30303"))
        #expect(rounds.book.connections.dialingCount == 1)
        // It isn't dialed again while the dial is pending.
        #expect(rounds.dials(after: .seconds(100)).isEmpty)
    }

    @Test func pendingDialsAreTwiceTheFreeSlots() {
        var rounds = Rounds(PeerLimits(maxPeers: 9))
        for number in 1...20 { rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now) }
        let first = rounds.dials()
        #expect(first.count == 6, "three dialed peers are wanted")
        #expect(rounds.complete(first[0]) == nil)
        #expect(rounds.complete(first[1]) == nil)
        #expect(rounds.dials().isEmpty, "four dials are still under way for one slot")
        for target in first[2...] { rounds.book.dialFailed(target.connection, now: rounds.now) }
        let second = rounds.dials()
        #expect(second.count == 2)
        #expect(Set(second.map(\.id)).isDisjoint(with: first.map(\.id)))
        #expect(rounds.complete(second[0]) == nil)
        #expect(rounds.book.dialedCount == 3)
        #expect(rounds.dials().isEmpty, "all dialed slots are taken")
        // A disconnect frees a slot.
        rounds.book.disconnected(second[0].connection, .network, now: rounds.now)
        #expect(rounds.dials().count == 1, "one of two dials was under way already")
    }

    @Test func selfAndUndialableCandidatesAreRefused() {
        let local = Node(0)
        var rounds = Rounds(local: local)
        #expect(rounds.book.addCandidate(local.contact, now: rounds.now) == .isSelf)
        #expect(rounds.book.addCandidate(Node(1, port: 0).contact, now: rounds.now) == .notDialable)
        #expect(rounds.book.addCandidate(Node(1, ip: "0.0.0.0").contact, now: rounds.now) == .notDialable)
        #expect(rounds.book.addCandidate(Node(1, ip: "224.0.0.1").contact, now: rounds.now) == .notDialable)
        #expect(rounds.book.candidateCount == 0)
        #expect(rounds.dials().isEmpty)
    }

    @Test func pendingDialsAreBounded() {
        var limits = PeerLimits()
        limits.maxActiveDials = 3
        var rounds = Rounds(limits)
        for number in 1...10 { rounds.book.addStatic(Node(UInt64(number)).contact, now: rounds.now) }
        #expect(rounds.dials().count == 3)
    }

    @Test func aSessionOf30SecondsResetsTheBackoff() {
        for (age, isForgotten) in [(29, false), (30, true)] as [(Int64, Bool)] {
            var rounds = Rounds()
            rounds.book.addCandidate(Node(1).contact, now: rounds.now)
            for wait in [0, 40, 80] as [Int64] {
                rounds.book.dialFailed(rounds.dials(after: .seconds(wait))[0].connection, now: rounds.now)
            }
            let target = rounds.dials(after: .seconds(160))[0]
            #expect(rounds.complete(target) == nil)
            rounds.now = rounds.now + .seconds(age)
            rounds.book.disconnected(target.connection, .remote(.quitting), now: rounds.now)
            #expect(rounds.dials(after: .seconds(40)).isEmpty != isForgotten)
        }
    }

    @Test func aFormerInboundPeerIsDialedAsSoonAsItIsDiscovered() {
        var rounds = Rounds()
        let peer = rounds.accept(Node(1)).connection
        rounds.book.disconnected(peer, .remote(.quitting), now: rounds.now)
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        #expect(rounds.dials().count == 1)
    }

    /// Each row: how a dial ends, and the seconds after which the node is dialed again (with up to an eighth of
    /// jitter).
    @Test(
        arguments: [
            (nil, "34.0.1.1", 35.0), (nil, "127.0.0.1", 1), (.remote(.tooManyPeers), "34.0.1.1", 60),
            (.remote(.tooManyPeers), "10.1.2.3", 2), (.remote(.uselessPeer), "34.0.1.1", 900),
            (.remote(.incompatibleVersion), "127.0.0.1", 60), (.timeout(.handshake), "34.0.1.1", 60),
            (.timeout(.hello), "127.0.0.1", 2), (.remote(.quitting), "34.0.1.1", 35),
            (.remote(.alreadyConnected), "127.0.0.1", 0.5), (.remote(nil), "127.0.0.1", 1),
            (.local(.unexpectedIdentity), "34.0.1.1", 3600),
        ] as [(CloseCause?, String, Double)])
    func backOffDependsOnTheFailure(cause: CloseCause?, ip: String, seconds: Double) {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1, ip: ip).contact, now: rounds.now)
        let target = rounds.dials()[0]
        if let cause {
            rounds.book.disconnected(target.connection, cause, now: rounds.now)
        } else {
            rounds.book.dialFailed(target.connection, now: rounds.now)
        }
        let nanoseconds = Int64(seconds * 1e9)
        #expect(rounds.dials(after: .nanoseconds(nanoseconds - 1)).isEmpty)
        #expect(rounds.dials(after: .nanoseconds(nanoseconds / 8 + 1)).count == 1)
    }

    /// A dial that fails locally, for lack of a socket, never counts against the node. Even an unverified candidate,
    /// which one failure would drop, is kept.
    @Test func aPostponedDialIsNotAFailure() {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        rounds.book.addCandidate(Node(2).contact, from: .peerExchange(by: Node(3).id), now: rounds.now)
        for _ in 0..<20 {
            let targets = rounds.dials()
            #expect(targets.count == 2 && rounds.book.connections.dialingCount == 2)
            for target in targets { rounds.book.dialPostponed(target.connection, now: rounds.now) }
            #expect(rounds.book.connections.dialingCount == 0)
            #expect(rounds.dials(after: .seconds(9)).isEmpty)
            rounds.now = rounds.now + .seconds(1)
        }
        // The backoff is that of a first failure.
        let target = rounds.dials().first { $0.id == Node(1).id }
        if let target { rounds.book.dialFailed(target.connection, now: rounds.now) }
        #expect(rounds.dials(after: .seconds(40)).contains { $0.id == Node(1).id })
    }

    @Test func backOffDoublesUpToAnHour() {
        var backoff = DialBackoff(capacity: 1)
        var random = NodeRandom(seed: 1)
        for expected in [35.0, 70, 140, 280, 560, 1120, 2240, 3600, 3600] {
            let next = backoff.recordFailure(
                .unreachable, of: Node(1).id, at: Node(1).contact.tcpEndpoint, wasReached: false, random: &random,
                now: .start)
            #expect((expected...expected * 1.125).contains((next - .start).inSeconds))
        }
    }

    @Test func backOffSurvivesRediscovery() throws {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        let dials = rounds.dials(after: .zero)
        rounds.book.dialFailed(try #require(dials.first).connection, now: rounds.now)
        rounds.book.candidates.remove(Node(1).id)
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        #expect(rounds.dials(after: .seconds(34)).isEmpty)
        #expect(rounds.dials(after: .seconds(6)).count == 1)
    }

    /// After a partition both sides have many failed dials, whose backoff must not keep them apart.
    @Test func aNodeThatRespondsAgainIsDialedImmediately() {
        var rounds = Rounds()
        let node = Node(1)
        rounds.book.addCandidate(node.contact, now: rounds.now)
        for wait in [0, 40, 80, 160, 320] as [Int64] {
            let targets = rounds.dials(after: .seconds(wait))
            #expect(targets.count == 1)
            if let target = targets.first { rounds.book.dialFailed(target.connection, now: rounds.now) }
        }
        rounds.book.returned(node.id, to: Node(2).contact.ip, now: rounds.now)
        #expect(rounds.dials(after: .seconds(59)).isEmpty, "it is somewhere else")
        let last = rounds.dials(after: .seconds(200))
        #expect(last.count == 1)
        // It returns while an earlier dial is still pending.
        rounds.book.returned(node.id, to: node.contact.ip, now: rounds.now)
        if let target = last.first { rounds.book.dialFailed(target.connection, now: rounds.now) }
        let again = rounds.dials(after: .seconds(40))
        #expect(again.count == 1, "the delay is that after a first failure")
        if let target = again.first { rounds.book.dialFailed(target.connection, now: rounds.now) }
        rounds.book.returned(node.id, to: node.contact.ip, now: rounds.now)
        #expect(rounds.dials().count == 1)
    }

    @Test func theDeadlineIsWhenACandidateBecomesReady() throws {
        var rounds = Rounds()
        rounds.book.addCandidate(Node(1, ip: "127.0.0.1").contact, now: rounds.now)
        rounds.book.dialFailed(rounds.dials()[0].connection, now: rounds.now)
        let deadline = try #require(rounds.book.deadline)
        let second = Duration.seconds(1)
        #expect(deadline >= rounds.now + second && deadline < rounds.now + second + .milliseconds(125))
        rounds.book.deadlineReached(now: deadline)
        let next = try #require(rounds.book.deadline)
        #expect(next > rounds.now + .seconds(100), "only the rotation is left")
        rounds.now = deadline
        #expect(rounds.dials().count == 1)
    }

    @Test func staticNodesAreDialedFirstAndRedialed() throws {
        var rounds = Rounds(PeerLimits(maxPeers: 3))
        for number in 10..<30 { rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now) }
        let friend = Node(1)
        rounds.book.addStatic(friend.contact, now: rounds.now)
        let targets = rounds.dials()
        #expect(targets.first?.id == friend.id && targets.first?.isStatic == true)
        #expect(rounds.complete(targets[0]) == nil)
        // Whatever the disconnect reason, it is redialed within 35 s and never dropped.
        var connection = targets[0].connection
        for attempt in 0..<12 {
            rounds.book.disconnected(connection, .remote(.uselessPeer), now: rounds.now)
            // After a session, this reason only means that the node rotates its peers.
            #expect(!rounds.dials(after: .seconds(attempt == 0 ? 4 : 34)).contains { $0.id == friend.id })
            let again = try #require(rounds.dials(after: .seconds(2)).first { $0.id == friend.id })
            connection = again.connection
        }
    }

    @Test func aStaticNodeThatIsRemovedIsDisconnected() {
        var rounds = Rounds()
        rounds.book.addStatic(Node(1).contact, now: rounds.now)
        let target = rounds.dials()[0]
        #expect(rounds.complete(target) == nil)
        rounds.book.removeStatic(Node(1).id, now: rounds.now)
        rounds.collect()
        #expect(rounds.disconnects.map(\.0) == [target.connection])
        #expect(rounds.book.peerCount == 0)
        #expect(rounds.dials(after: .seconds(4000)).isEmpty)
    }

    @Test func oneSubnetDoesNotGetAllSlots() {
        var limits = PeerLimits(maxPeers: 90)
        limits.maxPeersPerSubnet = 4
        limits.maxDialedPerSubnet = 5
        var rounds = Rounds(limits)
        for number in 1...20 {
            rounds.book.addCandidate(Node(UInt64(number), ip: "34.5.6.\(number)").contact, now: rounds.now)
        }
        #expect(rounds.dials().count == 4)
        for number in 31...50 {
            rounds.book.addCandidate(Node(UInt64(number), ip: "10.5.6.\(number)").contact, now: rounds.now)
        }
        #expect(rounds.dials().count == 20, "a local network is exempt")
    }

    @Test func oneSubnetGetsFewDialedSlots() {
        var rounds = Rounds(PeerLimits(maxPeers: 90))
        // Inbound peers from the subnet don't count towards its outbound limit.
        for number in UInt64(101)...103 {
            #expect(rounds.accept(Node(number, ip: "34.5.6.\(number)")).reason == nil)
        }
        for number in UInt64(1)...20 {
            rounds.book.addCandidate(Node(number, ip: "34.5.6.\(number)").contact, now: rounds.now)
        }
        let targets = rounds.dials()
        #expect(targets.count == 2)
        #expect(rounds.complete(targets[0]) == nil)
        #expect(rounds.dials(after: .seconds(60)).isEmpty, "one is connected, one is being dialed")
        rounds.book.disconnected(targets[0].connection, .network, now: rounds.now)
        #expect(rounds.dials(after: .seconds(60)).count == 1)
        rounds.book.addStatic(Node(21, ip: "34.5.6.21").contact, now: rounds.now)
        #expect(rounds.dials().count == 1, "static nodes are exempt")
    }

    @Test func theOldestAnchorsAreKept() {
        var rounds = Rounds()
        var ids: [NodeID] = []
        for number in 1...4 {
            rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now)
            for target in rounds.dials(after: .seconds(1)) where rounds.complete(target) == nil {
                ids.append(target.id)
            }
        }
        #expect(rounds.accept(Node(9)).reason == nil)
        #expect(rounds.book.anchors(now: rounds.now).prefix(3).map(\.id) == Array(ids.prefix(3)))
        #expect(rounds.book.anchors(now: rounds.now).count == 4, "an inbound peer isn't an anchor")
    }

    @Test func candidatesAreBounded() {
        var limits = PeerLimits(maxPeers: 3)
        limits.maxCandidates = 50
        limits.maxDialBackoffs = 20
        var rounds = Rounds(limits)
        for number in 1...400 {
            rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now)
            for target in rounds.dials(after: .seconds(1)) {
                rounds.book.dialFailed(target.connection, now: rounds.now)
            }
            #expect(rounds.book.candidateCount <= 50)
        }
        #expect(rounds.book.candidateCount == 50)
    }

    @Test func sameSeedSameDecisions() {
        func run() -> [PeerBookEffect] {
            var rounds = Rounds(PeerLimits(maxPeers: 12), seed: 5)
            for number in 1...60 {
                rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now)
                for target in rounds.dials(after: .milliseconds(300)) {
                    if target.id.hash.prefix64 % 3 == 0 {
                        rounds.book.dialFailed(target.connection, now: rounds.now)
                    } else {
                        _ = rounds.complete(target)
                    }
                }
            }
            return rounds.effects
        }
        #expect(run() == run())
    }
}

extension PeerBook {
    var candidateCount: Int { candidates.count }
}
