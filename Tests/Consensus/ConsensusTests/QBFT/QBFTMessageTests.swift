import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingQBFT

@Suite("QBFT: messages match Besu's encoding")
struct QBFTMessageTests {
    private static let digest = Hash32(filledBy: { bytes in for index in bytes.indices { bytes[index] = 0x11 } })
    private static let elevens = String(repeating: "11", count: 32)
    private static let roundChange =
        "f847c30101c0b84140d929c413b31f6aa9da6af26a15723792f3bf8de3243e291ba23ad906a0ff3b38c6b7eeadbcb93b20d294c23c227b6d5b5"
        + "91c1061b06bb7e4e238f2689d52e701"

    private static func key() throws -> PrivateKey {
        try PrivateKey(hex: "b71c71a67e1177ad4e901695e1b4b9ee17ae16c6668d313eac2f96dbcda3f291")
    }

    @Test func prepare() throws {
        let signed = Signed(Prepare(height: 1, round: 0, digest: Self.digest), by: try Self.key())
        #expect(
            Prepare.kind.signingHash(signed.content.rlp[...])
                == Hash32(hex: "611bb7151a72a3d81074f3f6203e5743710670e22b389bb4e1939bb07aa83557"))
        let message = QBFTMessage(signed)
        #expect(
            Hex.encode(message.payload) == "f867e30180a0" + Self.elevens
                + "b84188e9d2cf06ac9c3372338c79391d25ba8d7dd27dc55ff4f88aa31940131beba4518c744bcbbc29c9c5cd3f8ac1f40bd3a5e9e56745"
                + "d34c9532505b16894f9ed001")
        #expect(message.id == 0x13 && message.height == 1 && message.round == 0)
        #expect(try QBFTMessage(id: 0x13, payload: message.payload[...]) == message)
        #expect(try Signed<Prepare>(rlp: message.payload).author == Self.key().publicKey.address)
    }

    @Test("a round change encodes in the formats before and since Besu 26.1")
    func roundChanges() throws {
        let key = try Self.key()
        let signed = Signed(RoundChange(height: 1, round: 1, prepared: nil), by: key)
        #expect(
            RoundChange.kind.signingHash(signed.content.rlp[...])
                == Hash32(hex: "834d3ecc779a1fe0ecb76fde2b3c50a8d549fb838f4b5469ad0a52565c94b3ce"))
        let message = JustifiedRoundChange(signed: signed, prepared: nil).message
        #expect(Hex.encode(message.payload) == "f84b" + Self.roundChange + "c0c0")
        #expect(Hex.encode(message.withAccessList.payload) == "f84c" + Self.roundChange + "c080c0")
        // A forwarded message may be in either format.
        #expect(message.withAccessList.withAccessList == message.withAccessList)
        #expect(message.withAccessList.withoutAccessList == message && message.withoutAccessList == message)
        for form in [message, message.withAccessList] {
            var reader = RLPReader(form.payload)
            var list = try reader.readList()
            #expect(try JustifiedRoundChange(fields: &list, limit: 4).signed == signed)
        }
        let prepared = RoundChange(height: 1, round: 1, prepared: .init(round: 0, digest: Self.digest))
        #expect(Hex.encode(prepared.rlp) == "e50101e280a0" + Self.elevens)
        #expect(
            RoundChange.kind.signingHash(prepared.rlp[...])
                == Hash32(hex: "5a70db559c2c214ed2293f984942eef371b88be8844f983a65d967be54f27cdb"))
    }

    @Test func commit() throws {
        let digest = Hash32(filledBy: { bytes in for index in bytes.indices { bytes[index] = 0x22 } })
        let seal = try Self.key().sign(digest)
        #expect(
            Hex.encode(seal.bytes)
                == "30a696168934e8583cf0efb090ae5113ea151e844490abc84fa42cbc31b4f4685c8d1a55c5d85f419878df6d3d5ab7b961a06db343d7"
                + "1e1a04db814cd239404e00")
        let commit = Commit(height: 1, round: 0, digest: Self.digest, seal: seal)
        #expect(
            Commit.kind.signingHash(commit.rlp[...])
                == Hash32(hex: "7b12f088be2b110e549d065baba3a9d8174bf55c7d158792dba25d4fc2025b76"))
    }

    @Test func proposal() throws {
        var fixture = try QBFTFixture(validators: 4)
        fixture.isLost = { _, _, _ in true }
        try fixture.beginAll()
        let message = try #require(fixture.agreements[0].ownMessages.first)
        guard case .valid(.proposal(let proposal, _), fixture.address(0)) = fixture.verdict(on: message) else {
            Issue.record("\(fixture.verdict(on: message))")
            return
        }
        #expect(proposal.message == message)
        // Besu appends an access list element, and signs it.
        var content = proposal.signed.content
        content.hasAccessList = true
        let newer = JustifiedProposal(
            signed: Signed(content, by: fixture.keys[0]), roundChanges: [], prepares: [])
        #expect(newer.message.payload.count == message.payload.count + 1)
        guard case .valid(.proposal(newer, _), _) = fixture.verdict(on: newer.message) else {
            Issue.record("\(fixture.verdict(on: newer.message))")
            return
        }
    }

    @Test("ids of older protocols are ignored, and malformed messages are rejected")
    func others() throws {
        #expect(QBFT.descriptors.map(\.messageCount) == [22] && QBFT.name.description == "istanbul/100")
        #expect(try QBFTMessage(id: 0x07, payload: [0xc0]).kind == nil)
        #expect(throws: WireError.self) { try QBFTMessage(id: 22, payload: [0xc0]) }
        for text in ["c0", "80", "", "c3c20101", "f867e30180"] {
            let bytes = try #require([UInt8](hex: text))
            for id in UInt8(0x12)...0x15 {
                #expect(throws: WireError.self) { try QBFTMessage(id: id, payload: bytes[...]) }
            }
        }
    }

    @Test("the signer is checked before the content")
    func checks() throws {
        let fixture = try QBFTFixture(validators: 4)
        let prepare = Prepare(height: 1, round: 0, digest: Self.digest)
        #expect(fixture.verdict(on: QBFTMessage(Signed(prepare, by: try Self.key()))) == .useless)
        let message = QBFTMessage(Signed(prepare, by: fixture.keys[1]))
        guard case .valid(.prepare, fixture.address(1)) = fixture.verdict(on: message) else {
            Issue.record("a validator's vote")
            return
        }
        // A signature with r = 0 is invalid.
        var bytes = message.payload
        bytes.replaceSubrange((bytes.count - 65)..<(bytes.count - 33), with: [UInt8](repeating: 0, count: 32))
        #expect(fixture.verdict(on: try QBFTMessage(id: 0x13, payload: bytes[...])) == .unsigned)
        let commit = Commit(height: 1, round: 0, digest: Self.digest, seal: fixture.keys[2].sign(Self.digest))
        #expect(
            fixture.verdict(on: QBFTMessage(Signed(commit, by: fixture.keys[1])))
                == .offence(.invalidSeal, by: fixture.address(1)))
        let later = Prepare(height: 2, round: 0, digest: Self.digest)
        #expect(fixture.verdict(on: QBFTMessage(Signed(later, by: fixture.keys[1]))) == .useless)
    }

    @Test("a message without its justification is rejected")
    func proofs() throws {
        let fixture = try QBFTFixture(validators: 4)
        let block = try fixture.block(by: fixture.address(1)).sealed(round: 1, [])
        func verdict(_ changes: [Signed<RoundChange>], _ prepares: [Signed<Prepare>] = []) -> MessageCheck.Verdict {
            let signed = Signed(Proposal(height: 1, round: 1, block: block), by: fixture.keys[1])
            return fixture.verdict(
                on: JustifiedProposal(signed: signed, roundChanges: changes, prepares: prepares).message)
        }
        func change(_ index: Int, _ prepared: RoundChange.Prepared? = nil, round: UInt64 = 1) -> Signed<RoundChange> {
            Signed(RoundChange(height: 1, round: round, prepared: prepared), by: fixture.keys[index])
        }
        let refused = MessageCheck.Verdict.offence(.noProof, by: fixture.address(1))
        guard case .valid = verdict([change(0), change(1), change(2)]) else {
            Issue.record("a justified proposal")
            return
        }
        #expect(verdict([]) == refused)
        #expect(verdict([change(0), change(1)]) == refused)
        #expect(verdict([change(0), change(1), change(1)]) == refused, "one of them twice")
        #expect(verdict([change(0), change(1), change(2, round: 2)]) == refused)
        let digest = try #require(block.header.bftDigest(round: 0))
        let prepared = RoundChange.Prepared(round: 0, digest: digest)
        let changes = [change(0), change(1), change(2, prepared)]
        func prepares(_ indices: [Int], _ digest: Hash32) -> [Signed<Prepare>] {
            indices.map { Signed(Prepare(height: 1, round: 0, digest: digest), by: fixture.keys[$0]) }
        }
        #expect(verdict(changes) == refused)
        #expect(verdict(changes, prepares([0, 1], digest)) == refused)
        #expect(verdict(changes, prepares([0, 1, 2], Self.digest)) == refused)
        guard case .valid = verdict(changes, prepares([0, 1, 2], digest)) else {
            Issue.record("a block that was prepared")
            return
        }
        // The same claim in a round change.
        let bare = JustifiedRoundChange(
            signed: change(3, prepared), prepared: PreparedBlock(round: 0, block: block, prepares: []))
        #expect(fixture.verdict(on: bare.message) == .offence(.noProof, by: fixture.address(3)))
    }

    @Test("the queue has a quota per peer, and keeps messages for future heights separately")
    func queue() throws {
        let key = try Self.key()
        func peer(_ number: UInt64) -> Peer {
            Peer(
                connection: ConnectionID(rawValue: number), id: key.publicKey.nodeID, publicKey: key.publicKey,
                isInbound: true, clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
        }
        func message(_ height: UInt64, _ round: UInt64) -> QBFTMessage {
            QBFTMessage(Signed(Prepare(height: height, round: round, digest: Self.digest), by: key))
        }
        var queue = MessageQueue()
        func append(_ height: UInt64, _ round: UInt64, of number: UInt64, at current: UInt64 = 5) -> Bool {
            queue.append(.init(message: message(height, round), source: .peer(peer(number))), at: current)
        }
        let taken = (0..<600).count { append(5, $0, of: 1) }
        #expect(taken == 512 && queue.droppedCount == 88)
        let others = [(5, true), (4, false), (8, false), (.max, false), (6, true)] as [(UInt64, Bool)]
        for (height, isTaken) in others {
            let result = append(height, 0, of: 2)
            #expect(result == isTaken, "\(height)")
        }
        while !queue.takeBatch().isEmpty {}
        queue.begin(6)
        let next = queue.takeBatch()
        #expect(next.map(\.message.height) == [6])
        let isFirst = queue.checked(next[0], now: Instant(unixSeconds: 1))
        let isKnown = !append(6, 0, of: 2, at: 6)
        #expect(isFirst && isKnown)
    }

    /// Otherwise anyone could derive any number of messages from one vote, and all nodes would relay them.
    @Test("a padded copy of a known vote isn't treated as known")
    func copies() throws {
        let vote = QBFTMessage(Signed(Prepare(height: 1, round: 0, digest: Self.digest), by: try Self.key()))
        var reader = RLPReader(vote.payload)
        let fields = try reader.readList().remaining
        var writer = RLPWriter()
        writer.list { list in
            list.writeRaw(fields)
            list.write([1, 2, 3])
        }
        let longer = try QBFTMessage(id: vote.id, payload: writer.bytes[...])
        #expect(longer.signature == vote.signature)
        var queue = MessageQueue()
        let key = try Self.key().publicKey
        let peer = Peer(
            connection: ConnectionID(rawValue: 1), id: key.nodeID, publicKey: key, isInbound: true, clientID: "",
            endpoint: Endpoint(ip: .loopback, port: 1))
        queue.checked(.init(message: vote, source: .peer(peer)), now: Instant(unixSeconds: 1))
        #expect(queue.isKnown(vote) && !queue.isKnown(longer))
        // For a message with unsigned parts, one valid copy is relayed per step.
        let change = JustifiedRoundChange(
            signed: Signed(RoundChange(height: 1, round: 1, prepared: nil), by: try Self.key()), prepared: nil
        ).message
        queue.checked(
            .init(message: change, source: .topic(TopicMessageID(1, 2), peer), step: 3), now: Instant(unixSeconds: 1))
        #expect(queue.isRelayed(change.withAccessList, step: 3) && !queue.isRelayed(change, step: 4))
    }
}
