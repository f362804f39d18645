import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingQBFT

@Suite("QBFT: message forwarding")
struct QBFTRelayTests {
    /// A hosted validator whose jobs run synchronously.
    private struct Harness {
        let fixture: QBFTFixture
        var host: CapabilityHost<QBFT>
        var context: HostContext<any Sendable>
        var sent: [(peer: UInt64, id: UInt8)] = []

        init() throws {
            fixture = try QBFTFixture(validators: 5)
            var engine = QBFT(fixture.rules, key: fixture.keys[0])
            engine.chain.head = try fixture.head()
            engine.chain.store = fixture.chain
            host = CapabilityHost(engine)
            context = HostContext(now: fixture.now, random: NodeRandom(seed: 1), store: fixture.chain.store)
            call(.started)
        }

        mutating func call(_ call: HostCall) {
            host.take(call, &context)
            while let effect = context.effects.first {
                context.effects.removeFirst()
                switch effect {
                case .run(let job):
                    job.work()
                    host.take(.jobCompleted(ticket: job.ticket), &context)
                case .send(let connection, let message): sent.append((connection.rawValue, message.id))
                default: break
                }
            }
        }

        mutating func join(_ index: Int, sharing names: [CapabilityName]) {
            let key = fixture.keys[index].publicKey
            var peer = Peer(
                connection: ConnectionID(rawValue: UInt64(index)), id: key.nodeID, publicKey: key, isInbound: true,
                clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
            peer.shared = names
            call(.joined(peer, index: 0))
        }
    }

    @Test("a valid message is forwarded once, and not to its author or its sender")
    func forwarding() throws {
        var harness = try Harness()
        let topics = CapabilityName("topics", version: 2)
        for index in 1...3 { harness.join(index, sharing: [QBFT.name]) }
        harness.join(4, sharing: [QBFT.name, topics])
        harness.sent = []
        let prepare = Prepare(height: 1, round: 0, digest: Hash32())
        // By validator 1, from validator 2; then from its author too.
        let message = QBFTMessage(Signed(prepare, by: harness.fixture.keys[1]))
        for sender in [2, 1] as [UInt64] {
            harness.call(.received(ConnectionID(rawValue: sender), index: 0, id: message.id, payload: message.payload))
        }
        #expect(harness.sent.map(\.peer).sorted() == [3, 4] && Set(harness.sent.map(\.id)) == [message.id])
        harness.sent = []
        let other = QBFTMessage(Signed(prepare, by: harness.fixture.keys[4]))
        harness.call(.received(ConnectionID(rawValue: 4), index: 0, id: other.id, payload: other.payload))
        #expect(harness.sent.map(\.peer).sorted() == [1, 2, 3])
        harness.sent = []
        // A non-validator's message isn't forwarded.
        let stranger = QBFTMessage(Signed(prepare, by: try QBFTFixture.key(99)))
        harness.call(.received(ConnectionID(rawValue: 2), index: 0, id: stranger.id, payload: stranger.payload))
        #expect(harness.sent.isEmpty)
    }

    @Test func aLargeLockIsForwardedByReferenceToStarlingAndWholeToBesu() throws {
        let fixture = try QBFTFixture(validators: 4)
        let peers = (1...3).map { index in
            let key = fixture.keys[index].publicKey
            var peer = Peer(
                connection: ConnectionID(rawValue: UInt64(index)), id: key.nodeID, publicKey: key, isInbound: true,
                clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
            peer.shared = (index == 3 ? ["topics", "st.bft"] : []).map { CapabilityName($0, version: 1) }
            return peer
        }
        let transaction = DynamicFeeTransaction(
            chainID: 1, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: 1, gasLimit: 1, to: Address(), value: .zero,
            data: [UInt8](repeating: 1, count: 1 << 20)
        ).signed(by: fixture.keys[0])
        let block = Block(header: Header(), body: BlockBody(transactions: [transaction]))
        let change = RoundChange(height: 1, round: 1, prepared: .init(round: 0, digest: Hash32()))
        let message = JustifiedRoundChange(
            signed: Signed(change, by: fixture.keys[1]), prepared: PreparedBlock(round: 0, block: block, prepares: [])
        ).message
        #expect(message.block?.transactions.map(\.hash) == [transaction.hash])
        let routes = MessageRoutes(fixture.agreements[0], own: fixture.keys[0].publicKey.address, peers: peers)
        let passed = routes.route(of: .init(message: message, source: .peer(peers[0])), by: peers[0].publicKey.address)
        #expect(passed == .init(peers: [peers[1]], isRelayed: true))
        #expect(routes.route(ofOwn: message) == .init(peers: [peers[0], peers[1]], isRelayed: true))
    }

    @Test(arguments: [(UInt64(2), true), (3, true), (4, false)])
    func messagesForTheNextHeightsArePostponed(height: UInt64, isPostponed: Bool) throws {
        var harness = try Harness()
        harness.join(1, sharing: [QBFT.name])
        let vote = QBFTMessage(Signed(Prepare(height: height, round: 0, digest: Hash32()), by: harness.fixture.keys[1]))
        let message = TopicMessage(
            topic: QBFT.validatorTopic, id: TopicMessageID(), bytes: [0, vote.id] + vote.payload,
            from: harness.host.peers[0])
        harness.call(.topicMessage(message))
        let requests = harness.host.capability.chain.validatorRequests
        #expect(requests.contains { if case .postpone = $0 { true } else { false } } == isPostponed)
    }

    @Test("a round change converts between both wire formats")
    func forms() throws {
        let change = Signed(RoundChange(height: 1, round: 1, prepared: nil), by: try QBFTFixture.key(1))
        let message = JustifiedRoundChange(signed: change, prepared: nil).message
        #expect(message.withoutAccessList == message && message.withAccessList.withoutAccessList == message)
        #expect(message.withAccessList.withAccessList == message.withAccessList)
    }

    /// Returns the engine's requests after a message on its topic.
    private func requests(after bytes: [UInt8], _ harness: inout Harness) -> [ValidatorRequest] {
        harness.host.capability.chain.validatorRequests = []
        harness.call(
            .topicMessage(
                TopicMessage(
                    topic: QBFT.validatorTopic, id: TopicMessageID(), bytes: bytes, from: harness.host.peers[0]))
        )
        return harness.host.capability.chain.validatorRequests
    }

    @Test func aCopyThatIsNotCheckedIsDiscarded() throws {
        var harness = try Harness()
        harness.join(1, sharing: [QBFT.name])
        let prepare = Prepare(height: 1, round: 0, digest: Hash32())
        let vote = QBFTMessage(Signed(prepare, by: harness.fixture.keys[2]))
        let untimely = requests(
            after: [harness.host.capability.step(at: harness.fixture.now + .seconds(20)), vote.id] + vote.payload,
            &harness)
        let junk = QBFTMessage(Signed(prepare, by: try QBFTFixture.key(99)))
        for _ in 0..<UselessChecks.limit {
            harness.call(.received(ConnectionID(rawValue: 1), index: 0, id: junk.id, payload: junk.payload))
        }
        let throttled = requests(after: [0, vote.id] + vote.payload, &harness)
        #expect((untimely + throttled).count { if case .discard = $0 { true } else { false } } == 2)
    }

    @Test func unsignedBytesAreNotRelayed() throws {
        var harness = try Harness()
        harness.join(1, sharing: [QBFT.name])
        let change = Signed(RoundChange(height: 1, round: 1, prepared: nil), by: harness.fixture.keys[2])
        let message = JustifiedRoundChange(signed: change, prepared: nil).message
        let bytes = [0, message.id] + message.payload
        #expect(
            requests(after: bytes + [1, 2, 3], &harness).contains {
                if case .send(bytes, _) = $0 { true } else { false }
            }
        )
    }

    @Test(arguments: [2, 3, 4]) func votesAreRelayedAtOnceOnlyWithoutAQuorumOfPeers(peers: Int) throws {
        var harness = try Harness()
        for index in 1...peers { harness.join(index, sharing: [QBFT.name]) }
        let vote = QBFTMessage(Signed(Prepare(height: 1, round: 0, digest: Hash32()), by: harness.fixture.keys[0]))
        let route = MessageRoutes(
            harness.fixture.agreements[0], own: harness.fixture.address(0), peers: harness.host.peers
        )
        .route(ofOwn: vote)
        #expect(route == .init(peers: harness.host.peers, isRelayed: peers == 2, isDeferred: peers == 3))
    }
}
