import Chain
import Consensus
import DevP2P
import EthCrypto
import Primitives
import SansIO
import Storage
import Testing

@testable import QBFT

@Suite("QBFT: messages of other validators")
struct QBFTRelayTests {
    /// A validator as a host, whose jobs run at once.
    private struct Stage {
        let fixture: QBFTFixture
        var host: CapabilityHost<QBFT>
        var context: HostContext<any Sendable>
        var sent: [(peer: UInt64, id: UInt8)] = []

        init() throws {
            fixture = try QBFTFixture(validators: 5)
            var driver = QBFT(fixture.rules, key: fixture.keys[0])
            driver.chain.head = try fixture.head()
            driver.chain.store = fixture.chain
            host = CapabilityHost(driver)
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

    @Test("a valid message goes on once, not to its author or its sender, and by the topic if its author has that")
    func passedOn() throws {
        var stage = try Stage()
        let topics = CapabilityName("topics", version: 1)
        for index in 1...3 { stage.join(index, sharing: [QBFT.name]) }
        stage.join(4, sharing: [QBFT.name, topics])
        stage.sent = []
        let prepare = Prepare(height: 1, round: 0, digest: Hash32())
        // By validator 1, from validator 2; then from its author too.
        let message = QBFTMessage(Signed(prepare, by: stage.fixture.keys[1]))
        for sender in [2, 1] as [UInt64] {
            stage.call(.received(ConnectionID(rawValue: sender), index: 0, id: message.id, payload: message.payload))
        }
        #expect(stage.sent.map(\.peer).sorted() == [3, 4] && Set(stage.sent.map(\.id)) == [message.id])
        stage.sent = []
        let other = QBFTMessage(Signed(prepare, by: stage.fixture.keys[4]))
        stage.call(.received(ConnectionID(rawValue: 4), index: 0, id: other.id, payload: other.payload))
        #expect(stage.sent.map(\.peer).sorted() == [1, 2, 3])
        stage.sent = []
        // What no validator has signed goes nowhere.
        let stranger = QBFTMessage(Signed(prepare, by: try QBFTFixture.key(99)))
        stage.call(.received(ConnectionID(rawValue: 2), index: 0, id: stranger.id, payload: stranger.payload))
        #expect(stage.sent.isEmpty)
    }

    @Test func aLargeLockOfAnEarlierReleaseIsPassedOnByReferenceOrWhole() throws {
        let fixture = try QBFTFixture(validators: 4)
        let peers = (1...3).map { index in
            let key = fixture.keys[index].publicKey
            var peer = Peer(
                connection: ConnectionID(rawValue: UInt64(index)), id: key.nodeID, publicKey: key, isInbound: true,
                clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
            peer.shared = (index == 3 ? ["topics", "st.bft"] : ["topics"]).map { CapabilityName($0, version: 1) }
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
        var stage = try Stage()
        stage.join(1, sharing: [QBFT.name])
        let vote = QBFTMessage(Signed(Prepare(height: height, round: 0, digest: Hash32()), by: stage.fixture.keys[1]))
        let message = TopicMessage(
            topic: QBFT.validatorTopic, id: TopicMessageID(), bytes: [0, vote.id] + vote.payload,
            from: stage.host.peers[0])
        stage.call(.topicMessage(message))
        let requests = stage.host.capability.chain.validatorRequests
        #expect(requests.contains { if case .postpone = $0 { true } else { false } } == isPostponed)
    }

    @Test("a round change in either form goes on in the form that the receiver reads")
    func forms() throws {
        let change = Signed(RoundChange(height: 1, round: 1, prepared: nil), by: try QBFTFixture.key(1))
        let message = JustifiedRoundChange(signed: change, prepared: nil).message
        #expect(message.withoutAccessList == message && message.withAccessList.withoutAccessList == message)
        #expect(message.withAccessList.withAccessList == message.withAccessList)
    }

    /// Returns the engine's requests after a message on its topic.
    private func requests(after bytes: [UInt8], _ stage: inout Stage) -> [ValidatorRequest] {
        stage.host.capability.chain.validatorRequests = []
        stage.call(
            .topicMessage(
                TopicMessage(topic: QBFT.validatorTopic, id: TopicMessageID(), bytes: bytes, from: stage.host.peers[0]))
        )
        return stage.host.capability.chain.validatorRequests
    }

    @Test func aCopyThatIsNotCheckedIsDiscarded() throws {
        var stage = try Stage()
        stage.join(1, sharing: [QBFT.name])
        let prepare = Prepare(height: 1, round: 0, digest: Hash32())
        let vote = QBFTMessage(Signed(prepare, by: stage.fixture.keys[2]))
        let untimely = requests(
            after: [stage.host.capability.step(at: stage.fixture.now + .seconds(20)), vote.id] + vote.payload, &stage)
        let junk = QBFTMessage(Signed(prepare, by: try QBFTFixture.key(99)))
        for _ in 0..<UselessChecks.limit {
            stage.call(.received(ConnectionID(rawValue: 1), index: 0, id: junk.id, payload: junk.payload))
        }
        let throttled = requests(after: [0, vote.id] + vote.payload, &stage)
        #expect((untimely + throttled).count { if case .discard = $0 { true } else { false } } == 2)
    }

    @Test func unsignedBytesAreNotRelayed() throws {
        var stage = try Stage()
        stage.join(1, sharing: [QBFT.name])
        let change = Signed(RoundChange(height: 1, round: 1, prepared: nil), by: stage.fixture.keys[2])
        let message = JustifiedRoundChange(signed: change, prepared: nil).message
        let bytes = [0, message.id] + message.payload
        #expect(
            requests(after: bytes + [1, 2, 3], &stage).contains { if case .send(bytes, _) = $0 { true } else { false } }
        )
    }

    @Test(arguments: [2, 3, 4]) func votesAreRelayedAtOnceOnlyWithoutAQuorumOfPeers(peers: Int) throws {
        var stage = try Stage()
        for index in 1...peers { stage.join(index, sharing: [QBFT.name]) }
        let vote = QBFTMessage(Signed(Prepare(height: 1, round: 0, digest: Hash32()), by: stage.fixture.keys[0]))
        let route = MessageRoutes(stage.fixture.agreements[0], own: stage.fixture.address(0), peers: stage.host.peers)
            .route(ofOwn: vote)
        #expect(route == .init(peers: stage.host.peers, isRelayed: peers == 2, isDeferred: peers == 3))
    }
}
