import StarlingBlocks
import StarlingDiscovery
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

@testable import StarlingCapabilityPlugins
@testable import StarlingDevP2P
@testable import StarlingPlugins
@testable import StarlingQBFT
@testable import StarlingTopics

/// The messages between nodes, and those between a node and programs beside it.
enum SentSamples {
    static func all() throws -> [(name: String, bytes: [UInt8])] {
        try eth() + snap() + base() + topics() + pieces() + blocks() + txids() + qbft() + discovery() + sidecar()
            + programs()
    }

    private static func payload(_ write: (inout RLPWriter) -> Void) -> [UInt8] {
        var writer = RLPWriter()
        write(&writer)
        return writer.bytes
    }

    private static func eth() -> [(String, [UInt8])] {
        let (hashes, block) = (Samples.hashes, Samples.block(300))
        let fork = ForkID(hash: 0x0102_0304, next: 5)
        let range = BlockRange(earliest: 1, latest: 300, latestHash: hashes[0])
        var samples: [(String, [UInt8])] = []
        // A version has only what differs from the one before.
        var last: [String: [UInt8]] = [:]
        for number in 68...EthVersion.newest.number {
            guard let version = EthVersion(rawValue: number) else { continue }
            let status =
                version.hasBlockRange
                ? EthStatus(version: version, networkID: 7, genesisHash: hashes[1], forkID: fork, range: range)
                : EthStatus(
                    networkID: 7, genesisHash: hashes[1], forkID: fork, totalDifficulty: 600, headHash: hashes[0])
            let announced = Samples.transactions.map { TransactionAnnouncements.Entry($0) }
            var messages: [(String, EthMessage)] = [
                ("Status", .status(status)),
                ("NewBlockHashes", .newBlockHashes([BlockID(number: 300, hash: hashes[0])])),
                ("Transactions", .transactions(EncodedList(Samples.transactions))),
                (
                    "GetBlockHeaders",
                    .getBlockHeaders(requestID: 1, HeadersRequest(from: .number(3), limit: 4, skip: 1))
                ),
                ("BlockHeaders", .blockHeaders(requestID: 1, EncodedList([block.header]))),
                ("GetBlockBodies", .getBlockBodies(requestID: 1, hashes)),
                ("BlockBodies", .blockBodies(requestID: 1, EncodedList([block.body]))),
                ("NewBlock", .newBlock(block, totalDifficulty: 600)),
                (
                    "NewPooledTransactionHashes",
                    .newPooledTransactionHashes(TransactionAnnouncements(announced, cells: .data))
                ),
                ("GetPooledTransactions", .getPooledTransactions(requestID: 1, hashes)),
                (
                    "PooledTransactions",
                    .pooledTransactions(requestID: 1, EncodedList(Samples.transactions.map { PooledTransaction($0) }))
                ),
                ("GetReceipts", .getReceipts(requestID: 1, hashes, skipping: 2)),
                ("Receipts", .receipts(requestID: 1, EncodedReceipts([Samples.receipts], form: version.receiptForm))),
            ]
            if version.hasBlockRange { messages.append(("BlockRangeUpdate", .blockRangeUpdate(range))) }
            if version.messageCount > EthMessageID.blockAccessLists.rawValue {
                messages.append(("GetBlockAccessLists", .getBlockAccessLists(requestID: 1, hashes)))
                messages.append(("BlockAccessLists", .blockAccessLists(requestID: 1, EncodedItems([[0xc0], [0x80]]))))
            }
            if version.hasCells {
                let cell = [UInt8](repeating: 1, count: 2_048)[...]
                let cells = CellMask([1])
                messages.append(("GetCells", .getCells(requestID: 1, CellsRequest(hashes: hashes, cells: cells))))
                let response = CellsResponse(hashes: [hashes[0]], groups: [[cell]], cells: cells)
                messages.append(("Cells", .cells(requestID: 1, response)))
            }
            for (name, message) in messages {
                let bytes = [message.id] + payload { message.encode(version: number, into: &$0) }
                if last[name] != bytes { samples.append(("eth/\(number) \(name)", bytes)) }
                last[name] = bytes
            }
        }
        return samples
    }

    private static func snap() -> [(String, [UInt8])] {
        let hashes = Samples.hashes
        let messages: [(String, UInt64, SnapMessage)] = [
            (
                "GetAccountRange", 1,
                .request(id: 1, .accounts(root: hashes[0], origin: hashes[1], limit: hashes[2], bytes: 9))
            ),
            (
                "GetStorageRanges", 1,
                .request(
                    id: 1, .slots(root: hashes[0], accounts: hashes, origin: hashes[1], limit: hashes[2], bytes: 9))
            ),
            ("GetByteCodes", 1, .request(id: 1, .codes(hashes, bytes: 9))),
            ("GetTrieNodes", 1, .request(id: 1, .nodes(root: hashes[0], paths: [[[1], [2]]], bytes: 9))),
            ("GetBlockAccessLists", 2, .request(id: 1, .accessLists(hashes, bytes: 9))),
            ("AccountRange", 1, .response(.accountRange, id: 1, [0xc0, 0xc0])),
        ]
        return messages.map { name, version, message in
            ("snap/\(version) \(name)", [message.id] + payload { message.encode(version: version, into: &$0) })
        }
    }

    private static func base() -> [(String, [UInt8])] {
        let chat = CapabilityDescriptor(name: CapabilityName("chat", version: 1), messageCount: 4, limits: .standard)
        let hello = Hello(
            LocalHello(clientID: "sample", capabilities: [chat], listenPort: 1), publicKey: Samples.keys[0].publicKey)
        return [("p2p Hello", hello.sample), ("p2p Disconnect", DisconnectReason.tooManyPeers.payload)]
    }

    private static let prune = MeshPrune(
        seconds: 60, contacts: [MeshContact(endpoint: Samples.endpoint, publicKey: Samples.keys[1].publicKey)])
    private static let ids = [TopicMessageID(1, 2), TopicMessageID(3, 4)]

    private static func samples(
        _ protocolName: String, _ messages: [(String, some CapabilityMessage)]
    ) -> [(String, [UInt8])] {
        messages.map { name, message in
            ("\(protocolName) \(name)", [message.id] + payload { message.encode(into: &$0) })
        }
    }

    private static func topics() -> [(String, [UInt8])] {
        let items = [Topics2Message.Item(ids[0], 5)]
        let subscription = Topics2Message.Subscription(
            number: 1, topic: Topic("sample"), ageMilliseconds: 2, sessionMilliseconds: 3)
        let messages: [(String, Topics2Message)] = [
            ("Subscribe", .subscribe([subscription])), ("Unsubscribe", .unsubscribe(1, lost: items)),
            ("Credit", .credit(512)), ("Push", .topic(1, .push(maxBytes: 2))),
            ("Publish", .topic(1, .publish([1, 2, 3], isValidated: true))), ("Have", .topic(1, .have(items))),
            ("Want", .topic(1, .want(ids))), ("Gone", .topic(1, .gone(ids))), ("Lost", .topic(1, .lost(items))),
            ("Ack", .topic(1, .ack(announced: 2, reports: 3))),
            ("Part", .topic(1, .part([1, 2, 3], offset: 4, total: 9, isValidated: false))),
        ]
        let id = Topics2Capability.messageID([1, 2, 3], Topic("sample"))
        return samples("topics/2", messages) + [("topics/2 message id", id.bytes)]
    }

    private static func txids() -> [(String, [UInt8])] {
        let salt = ShortIDSalt(key0: 1, key1: 2)
        let messages: [(String, TxIDsMessage)] = [
            ("Salt", .salt(salt)), ("NewIDs", .newIDs(first: 300, ack: 7, Samples.hashes.map(salt.id))),
            ("Expand", .expand(ack: 9, positions: [0, 8])),
        ]
        return samples("st.txids/1", messages)
    }

    private static func pieces() -> [(String, [UInt8])] {
        let channel: PieceChannel = PieceChannel(topic: Topic("sample"))
        let content: [UInt8] = (0..<20_000).map { UInt8($0 % 251) }
        guard
            let manifest = PieceManifest(
                payload: content, on: channel, subject: ids[0], timestamp: 1_760_000_000, key: Samples.keys[0])
        else { return [] }
        let messages: [(String, PiecesMessage)] = [
            ("Subscribe", .subscribe(channel, stripes: [9])),
            ("Unsubscribe", .unsubscribe(PieceChannel(genesis: Hash32()))), ("Ping", .ping(1)), ("Pong", .pong(1)),
            ("Manifest", .manifest(manifest)), ("Piece", .piece(manifest.id, index: 1, hops: 2, [1, 2, 3])),
            ("Have", .have(manifest.id, PieceSet(first: 2))), ("Want", .want(manifest.id, [1])),
        ]
        return samples("st.piece/1", messages)
    }

    private static func blocks() -> [(String, [UInt8])] {
        let block = Samples.block(300)
        var limits = BlockGossipLimits()
        (limits.minRepaired, limits.repairSlack) = (0, 2)
        let demand = RepairDemand(limits: limits)
        let messages: [(String, BlocksMessage)] = [
            ("Graft", .graft), ("Prune", .prune(prune)), ("Want", .want(ids)), ("DontWant", .dontWant(ids)),
            ("NewBlockHashes", .newBlockHashes([BlockID(number: 300, hash: block.hash)])),
            ("CompactBlock", .compactBlock(CompactBlock(block, totalDifficulty: 600, nonce: 5, prefilled: [1]))),
            (
                "CompactBlock repair",
                .compactBlock(CompactBlock(block, totalDifficulty: 600, nonce: 5, demand: demand))
            ),
            ("GetBlockTransactions", .getBlockTransactions(requestID: 1, block.hash, TransactionIndices([0, 2, 700]))),
            ("BlockTransactions", .blockTransactions(requestID: 1, EncodedList(block.transactions))),
            ("GetBlocks", .getBlocks(requestID: 1, Samples.hashes)),
            ("Blocks", .blocks(requestID: 1, EncodedList([GossipBlock(block: block, totalDifficulty: 600)]))),
        ]
        return samples("blocks/1", messages)
    }

    private static func qbft() -> [(String, [UInt8])] {
        let (key, digest, block) = (Samples.keys[0], Samples.hashes[0], Samples.block(300))
        let seal = key.sign(digest)
        let prepare = Signed(Prepare(height: 300, round: 1, digest: digest), by: key)
        let change = Signed(
            RoundChange(height: 300, round: 2, prepared: .init(round: 1, digest: digest)), by: key)
        let prepared = PreparedBlock(round: 1, block: block, prepares: [prepare])
        let proposal = Signed(Proposal(height: 300, round: 2, block: block), by: key)
        let roundChange = JustifiedRoundChange(signed: change, prepared: prepared).message
        let messages: [(String, QBFTMessage)] = [
            ("Proposal", JustifiedProposal(signed: proposal, roundChanges: [change], prepares: [prepare]).message),
            ("Prepare", QBFTMessage(prepare)),
            ("Commit", QBFTMessage(Signed(Commit(height: 300, round: 1, digest: digest, seal: seal), by: key))),
            ("RoundChange", roundChange), ("RoundChange with access list", roundChange.withAccessList),
        ]
        return samples("istanbul/100", messages)
    }

    private static func discovery() -> [(String, [UInt8])] {
        let endpoint = EndpointV4(ip: Samples.endpoint.ip, udpPort: 1, tcpPort: 2)
        let node = PacketV4.Node(endpoint: endpoint, publicKey: Samples.keys[1].publicKey)
        var packets: [(String, PacketV4)] = [
            ("Ping", .ping(PacketV4.Ping(from: endpoint, to: endpoint, expiration: 9, enrSeq: 5))),
            ("Pong", .pong(PacketV4.Pong(to: endpoint, pingHash: Samples.hashes[0], expiration: 9, enrSeq: 5))),
            ("FindNode", .findNode(PacketV4.FindNode(target: Samples.keys[0].publicKey, expiration: 9))),
            ("Neighbors", .neighbors(PacketV4.Neighbors(nodes: [node], expiration: 9))),
            ("ENRRequest", .enrRequest(PacketV4.ENRRequest(expiration: 9))),
        ]
        if let record = Samples.record {
            packets.append(("ENRResponse", .enrResponse(.init(requestHash: Samples.hashes[0], record: record))))
        }
        let bodies: [(String, MessageV5.Body)] = [
            ("PING", .ping(recordSeq: 5)), ("PONG", .pong(recordSeq: 5, to: Samples.endpoint)),
            ("FINDNODE", .findNode(distances: [0, 256])), ("NODES", .nodes(total: 1, records: [[0xc0]])),
            ("TALKREQ", .talkRequest(protocolID: [1], message: [2])), ("TALKRESP", .talkResponse([3])),
        ]
        return packets.map { ("discv4 \($0.0)", EnvelopeV4.seal($0.1, by: Samples.keys[0]).datagram) }
            + bodies.map { ("discv5 \($0.0)", MessageV5(requestID: [1, 2], $0.1).encoded) }
            + [("node record", Samples.record?.encoded ?? [])]
    }

    private static func sidecar() throws -> [(String, [UInt8])] {
        let name = CapabilityName("chat", version: 1)
        let capability = CapabilityDescriptor(name: name, messageCount: 4, limits: .standard)
        let connection = ConnectionID(rawValue: 5)
        let key = Samples.keys[0].publicKey
        let peer = Peer(
            connection: connection, id: key.nodeID, publicKey: key, isInbound: true, clientID: "sample",
            endpoint: Samples.endpoint)
        let message = TopicMessage(topic: Topic("sample"), id: ids[0], bytes: [1, 2], from: peer)
        let notices: [(String, SidecarNotice)] = [
            ("attached", .attached(capability, own: key)), ("refused", .refused("why")), ("joined", .joined(peer)),
            ("received", try .received(RawMessage(id: 1, payload: [0xc0]), from: connection)),
            ("left", .left(connection)),
            ("lost", .lost(3)), ("topicMessage", .topicMessage(message)),
        ]
        return notices.map { name, notice in
            var bytes: [UInt8] = []
            notice.write(to: &bytes)
            return ("capability socket \(name)", bytes)
        }
    }

    private static func programs() throws -> [(String, [UInt8])] {
        let block = Samples.block(300)
        var config = Genesis.devnet().config
        config.chainID = 7
        let context = BlockContext(block.header, author: Samples.addresses[0])
        let transaction = try RecoveredTransaction(recovering: Samples.transactions[0])
        var genesis = Genesis.devnet(signers: [])
        External.configure(&genesis, producers: Samples.addresses, period: 5)
        var frames: [(String, ConsensusFrame)] = [
            (
                "head",
                .head(ChainHead(hash: block.hash, header: block.header, totalDifficulty: 600), isSyncing: true)
            ),
            ("answer", .response(.headSet(block.hash, nil))), ("refused", .refused("why")),
        ]
        if let external = External(genesis: genesis, key: Samples.keys[0]) {
            frames.append(("attached", .attached(external)))
        }
        return [
            ("executor socket execute", ExecutorFrame.request(transaction, in: context, gasUsed: 5, config: config)),
            ("executor socket call", ExecutorFrame.request(Samples.addresses[1], [1, 2], in: context, config: config)),
        ] + frames.map { ("consensus socket \($0.0)", PluginFrameCodec.encode($0.1.message)) }
    }
}
