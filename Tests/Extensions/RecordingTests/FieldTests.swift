import Foundation
import StarlingAdmission
import StarlingBlocks
import StarlingDHT
import StarlingDevP2P
import StarlingDiscovery
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingGenesis
import StarlingGossip
import StarlingKeyValue
import StarlingNAT
import StarlingNodeCore
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLP
import StarlingRLPx
import StarlingStorage
import StarlingTestChains
import Testing

@testable import StarlingRecording

@Suite("Inputs and configurations come back as they were")
struct FieldTests {
    private static let key = DevAccounts.nodeKey(0)
    private static let id = ConnectionID(rawValue: .max)
    private static let name = CapabilityName("chat", version: 3)
    private static let hash = Keccak256.empty

    private static func bytes(_ write: (FieldWriter) throws -> Void) rethrows -> ArraySlice<UInt8> {
        let out = FieldWriter()
        try write(out)
        return withExtendedLifetime(out) { ArraySlice(out.written) }
    }

    private static func copy<Value: Field>(_ value: Value) throws -> Value {
        var fields = FieldReader(bytes(value.write))
        return try fields.take()
    }

    private static func check(_ inputs: [NodeInput]) throws {
        var pending = PendingEffects()
        for input in inputs {
            let bytes = try bytes(input.write)
            var (whole, cut) = (FieldReader(bytes), FieldReader(bytes.dropLast()))
            let read = try NodeInput.read(from: &whole, pending: &pending)
            #expect("\(read)" == "\(input)")
            #expect(throws: MalformedField.self) { try NodeInput.read(from: &cut, pending: &pending) }
        }
    }

    @Test func inputsOfTheKernel() throws {
        let (id, key) = (Self.id, Self.key.publicKey)
        let place = Endpoint(ip: try #require(IPAddress("fe80::1")).withZone(3), port: 7)
        try Self.check([
            .start, .datagram([1], from: place), .accepted(id, from: place), .dialFailed(id), .dialPostponed(id),
            .written(id, bytes: 7),
            .arrived(id, Arrival(bytes: 9, duration: .seconds(1), isPartial: true, roundTrip: .seconds(2))),
            .jobCompleted(JobID(rawValue: 300)), .multicast([], from: place),
            .addPeer(NodeReference("enode://\(key.hex)@127.0.0.1:1?discport=2")),
            .removePeer(key.nodeID), .trust(key.nodeID, false), .controlSent(128), .clockSet(offset: .milliseconds(-5)),
            .deadlineReached, .stop, .reach(.woke), .reach(.addresses([place.ip], reachable: .v6)),
            .reach(.forwarded(Forwarding(.pcp, endpoint: place, udpPort: 9))),
            .reach(.notForwarded(.v4, "why")),
            .expect(key.nodeID, at: [place.ip]), .seedDiscovery(key.nodeID),
            .setRecordEntry("quic", rlp: [1]), .findNode(key.nodeID),
        ])
    }

    @Test func allEndsOfAConnection() throws {
        let rlp: [RLPError] = [
            .truncated, .nonCanonicalLength, .nonCanonicalInteger, .integerOverflow, .expectedString, .expectedList,
            .wrongLength(expected: 1, found: 2), .trailingBytes, .tooDeep, .tooMany(limit: 3), .invalidValue,
        ]
        let rlpx: [RLPxError] = [
            .handshakeSize(1), .undecryptableHandshake, .malformedHandshake(.tooDeep), .invalidKey, .badHeaderMAC,
            .badFrameMAC,
            .frameTooLarge(bytes: 2, limit: 1), .invalidMessageCode,
        ]
        var errors: [ConnectionError] = [
            .frame(.badFrameMAC), .corruptCompression, .oversizedMessage(bytes: 2, limit: 1), .invalidIdentity,
            .helloExpected(code: 4), .codeOutOfRange(5), .pingFlood,
        ]
        errors += rlp.map(ConnectionError.malformedHello) + rlpx.map(ConnectionError.handshake)
        var causes: [CloseCause] = [
            .remote(nil), .remote(.requested), .local(.quitting), .network, .timeout(.idle), .outputOverflow,
        ]
        causes += errors.map(CloseCause.protocolError)
        #expect(try Self.copy(causes) == causes)
    }

    @Test func errorsOfAStore() throws {
        let errors: [StorageError] = [
            .locked(path: "a"), .diskFull(reason: "b"), .closed, .damaged(reason: "c"),
            .notWritable(path: "d", reason: "e"),
            .failed(reason: "f"), .malformedRecord(.capabilities, key: [1], reason: "g"), .unknownColumn("h"),
        ]
        #expect(try Self.copy(errors) == errors)
    }

    @Test func commandsOfAChain() throws {
        let (hash, block) = (Self.hash, Genesis.devnet().block(stateRoot: Self.hash))
        var draft = BlockDraft(parent: hash, timestamp: 1, author: Fixture.address(1), validators: [Fixture.address(2)])
        (draft.nonce, draft.slotNumber, draft.difficulty, draft.allowsEmptyBlock) = (2, 3, 4, false)
        draft.withdrawals = [Withdrawal(index: 1, validatorIndex: 2, address: Fixture.address(3), amount: 4)]
        let requests: [ChainRequest] = [
            .build(draft), .judge(block), .commit(block), .insert(HandedBlock(block, accessList: [0xc0])),
            .setHead(hash), .chooseHead, .declare(.safe, hash), .reportFailure("why"),
        ]
        let values: [ConsensusValue] = [.null, .bool(true), .number(0.1), .list([["a": .string("b")]])]
        var commands: [ChainCommand] = requests.map { .request($0, ReplyTo { _ in }) }
        commands += [
            .call(ConsensusCall("m", values, ReplyTo { _ in })), .follow(hash, [HandedBlock(block)], ReplyTo { _ in }),
        ]
        try Self.check(commands.map { .command(Self.name, $0) })
        let transfer = LegacyTransaction(nonce: 0, gasPrice: 1, gasLimit: 21_000, to: nil, value: 1)
        let pooled = (0..<2).map { PooledTransaction(transfer.signed(by: DevAccounts.key($0), chainID: 1)) }
        try Self.check(
            [false, true].map { .chain(.submit(Submission(batch: pooled, isRestored: $0, ReplyTo { _ in }))) })
        try Self.check([.chain(.submit(Submission(pooled[0], ReplyTo { _ in }))), .chain(.historyStored)])
        try Self.check([false, true].map { .chain(.diskLow($0)) })
        draft.transactions = pooled.map(\.transaction)
        for allowsSkipping in [false, true] {
            draft.allowsSkipping = allowsSkipping
            guard case .build(let copy) = try Self.copy(ChainRequest.build(draft)) else { throw MalformedField() }
            #expect(copy.transactions == draft.transactions && copy.allowsSkipping == allowsSkipping)
        }
        try Self.check([.chain(.allowSenders([.zero])), .chain(.resumeSigning(isForced: true, ReplyTo { _ in }))])
        let account = PoolAccount(nonce: 3, balance: 5, isDelegated: true)
        let candidate = PoolCandidate(pooled[0], sender: DevAccounts.address(0), account: account)
        let check = Submission.Check(candidate, head: hash, fork: .prague)
        try Self.check([.chain(.submit(Submission(checked: check, ReplyTo { _ in })))])
    }

    @Test func commandsOfASidecar() throws {
        let (id, message, topic) = (Self.id, try RawMessage(id: 2, payload: [0xc0]), Topic("news"))
        var commands: [RelayCommand<RawMessage>] = [
            .attach(1), .detach(2), .send(message, to: id), .broadcast(message), .report(.spam, by: id),
            .credit(.firstBlock, to: id),
            .disconnect(id, .timeout), .subscribe(topic), .unsubscribe(topic), .publish([1], on: topic),
        ]
        commands += [TopicVerdict.accept, .reject, .ignore, .later].map { .judge(TopicMessageID(1, 2), $0) }
        try Self.check(commands.map { .command(Self.name, $0) })
    }

    @Test func valuesAreNotNestedWithoutEnd() {
        var fields = FieldReader(ArraySlice(repeatElement([4, 1] as [UInt8], count: 1000).joined()) + [0])
        #expect(throws: MalformedField.self) { try fields.take(ConsensusValue.self) }
    }

    @Test(arguments: ["devnet", "mainnet", "sepolia", "holesky", "hoodi"])
    func configurations(network name: String) throws {
        let network = try NetworkDefinition.named(name)
        var node = NodeConfiguration(key: Self.key, clientID: "a", udpPort: 1, tcpPort: 2)
        (node.bootnodes, node.peerSources.nodeLists, node.discovery) = (
            network.bootnodeReferences, network.nodeLists, .v5
        )
        node.uploadLimits = [UploadLimit(bytesPerSecond: 5000), UploadLimit(bytesPerDay: 1 << 40)].compactMap(\.self)
        node.reputation = try ReputationTable(text: "merit firstBlock 33")
        node.reach = ReachOptions()
        node.reach?.relays = true
        // The headers of versions 2 and 3.
        for earlier in [node.recorded.dropLast(4), node.recorded.dropLast(1)] {
            #expect(try NodeConfiguration(recorded: Array(earlier), key: Self.key).reach == node.reach)
        }
        var rules = AdmissionRules()
        (rules.founders, rules.sponsorSlots, rules.stakePerSlot) = ([Address()], 7, 9)
        rules.networks = [try #require(AddressRange("10.0.0.0/8"))]
        node.admission = AdmissionOptions(policy: rules, network: Self.hash, credential: .custom([1]))
        (node.timeoutScale, node.privatePeers) = (15, [Self.key.publicKey])
        node.browsers = BrowserOptions(maxPeers: 7)
        node.slotPolicy = .application
        var read = try NodeConfiguration(recorded: node.recorded, key: Self.key)
        #expect(read.reputation == node.reputation && read.bootnodes == node.bootnodes)
        // Its dictionaries have no fixed order.
        read.reputation = node.reputation
        #expect("\(read)" == "\(node)")

        let consensus = try #require(Clique(Genesis.devnet().config))
        var chain = EthConfiguration(genesis: network.genesis, networkID: 5, consensus: consensus, executor: nil)
        (chain.trust, chain.sync, chain.history, chain.newestEth, chain.stateHistory) = (
            .block(Self.hash), .snap, 200, 69, .max
        )
        chain.pool = PoolLimits(accountSlots: 3, globalSlots: 400, accountQueue: 5, globalQueue: 60)
        chain.pool.retainsBlobs = true
        (chain.hasPrivateTransactions, chain.buildsWithBlobs) = (true, true)
        chain.allowedSenders = [.zero]
        guard case .chain(let recorded) = try Self.copy(RecordedHost(chain)) else { throw MalformedField() }
        var again = recorded.configuration(consensus) { false }
        #expect(again.genesis == chain.genesis)
        chain.genesis = .devnet()
        again.genesis = chain.genesis
        #expect("\(again)" == "\(chain)")
        chain.executor = TransferExecutor()
        #expect(throws: RecordingError.unrecordable("the executor TransferExecutor")) { try RecordedChain(chain) }
    }

    /// The compiler finds a new case of an enum, but not a new property. Time limits aren't recorded, because each reading of a
    /// timer is. Nor is `signedHeight`, which a running node only writes, or `dialing`, which only a `P2PNode` has.
    @Test func noSettingIsForgotten() throws {
        let node = NodeConfiguration(key: Self.key, clientID: "", udpPort: 0, tcpPort: 0)
        let consensus = try #require(Clique(Genesis.devnet().config))
        let chain = EthConfiguration(genesis: .devnet(), networkID: 1, consensus: consensus, executor: nil)
        let rules = AdmissionRules()
        let counts: [(Any, Int)] = [
            (node, 23), (node.slotPolicy, 4), (rules, 5), (AdmissionOptions(policy: rules), 4), (ReachOptions(), 2),
            (node.addresses, 3),
            (node.peerSources, 2), (chain, 18), (chain.pool, 19),
            (chain.pool.unchecked, 5), (DHTOptions(), 4),
            (BlockDraft(parent: Self.hash, timestamp: 0, author: Address()), 16),
        ]
        for (value, count) in counts {
            #expect(
                Mirror(reflecting: value).children.count == count,
                "record the new property of \(type(of: value)), and raise RecordingFormat.version")
        }
    }

    @Test func theOrderOfABatchDoesNotCount() {
        func digest(_ keys: [UInt8]) -> UInt64 {
            var batch = WriteBatch()
            for key in keys { batch.put(.capabilities, [key], [key]) }
            return IORequest.write(batch, durable: true).digest
        }
        #expect(digest([1, 2]) == digest([2, 1]) && digest([1, 2]) != digest([0, 3]))
    }
}
