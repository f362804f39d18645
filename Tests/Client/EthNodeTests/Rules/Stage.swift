import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeLists
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingSync
import StarlingTestKernel
import Testing

extension ChainStore {
    func canonicalHead(_ number: UInt64) throws -> ChainHead? { try canonicalHash(number).flatMap { try head($0) } }
}

/// One node, and peers that say what a test has them say. Jobs run at once, unless a test holds them.
struct Stage: KernelLoop {
    static let start = Instant(unixSeconds: 1_760_000_000)
    static let (eth68, eth69, eth71, blocks) = (0, 1, 3, EthVersion.offered(withCells: true).count)
    /// In place of `blocks`, which moves up, if the node verifies blobs.
    static let eth72 = 4

    var nodes: [NodeCore]
    var now = Stage.start
    /// What the node did since a test has looked last.
    private(set) var events: [NodeEvent] = []
    private(set) var sent: [(peer: Int, message: OutboundMessage)] = []
    private(set) var jobs: [String] = []
    private(set) var dials: [ConnectionID] = []
    private(set) var closed: [ConnectionID: DisconnectReason] = [:]
    /// The connections of which the node takes nothing for now.
    private(set) var paused: Set<ConnectionID> = []
    private let submissions = Answers()
    var answers: [UInt64: Result<Hash32, PoolError>] { submissions.values }
    /// Jobs that wait for `complete`.
    private(set) var held: [(id: JobID, job: Job)] = []
    var holdsJobs = false
    /// DNS lookups that wait for a test to answer them.
    var lookups: [TextLookup] = []
    /// Peers that answer requests for headers and bodies, from a chain; so many more answers.
    var servers: [Int: (chain: ChainStore, answers: Int)] = [:]
    private var places: [Int: [Int]] = [:]

    init(
        _ genesis: Genesis, store: any KeyValueStore = MemoryStore(), signer: PrivateKey? = nil,
        holdsJobs: Bool = false,
        _ change: (inout ChainNodeConfiguration) -> Void = { _ in }
    ) throws {
        // Clique has no forks after London.
        let clique = Clique(genesis.config, key: signer).map { $0 as any ConsensusDriver }
        let driver = clique ?? QBFT(genesis: genesis, key: signer).map { $0 as any ConsensusDriver }
        var configuration = ChainNodeConfiguration(
            key: try Self.key(0), clientID: "test", genesis: genesis, networkID: genesis.config.chainID,
            consensus: try #require(driver ?? Follow(genesis: genesis, key: nil)), executor: TransferExecutor(),
            advertisedIP: .loopback, udpPort: 30303, tcpPort: 30303)
        configuration.node.discoveryEnabled = false
        change(&configuration)
        nodes = [try NodeCore(configuration, store: store, random: NodeRandom(seed: 7), now: now)]
        self.holdsJobs = holdsJobs
        handle(.start)
    }

    static func key(_ peer: Int) throws -> PrivateKey {
        try PrivateKey([UInt8](repeating: UInt8(peer + 100), count: 32))
    }

    static func connection(_ peer: Int) -> ConnectionID { ConnectionID(accepted: UInt64(peer)) }

    var node: NodeCore { nodes[0] }
    var head: UInt64 { node.ethNode.status.head.number }

    mutating func submit(_ transaction: Transaction, ticket: UInt64) {
        handle(submissions.submission(transaction, ticket))
    }

    private mutating func finish(_ id: JobID, _ job: Job) {
        job.work()
        handle(.jobCompleted(id))
    }

    /// Forgets what the node has done so far.
    mutating func clear() { (events, sent, jobs, dials, closed) = ([], [], [], [], [:]) }

    // MARK: Peers

    /// A peer whose Status says that its chain ends at `head`; the genesis block by default.
    ///
    /// - Parameter beforeStatus: what happens between the two Statuses, the node's and the peer's.
    mutating func join(
        _ peer: Int, sharing places: [Int], as clientID: String? = nil, head: ChainHead? = nil,
        from ip: IPAddress? = nil,
        beforeStatus: (inout Stage) throws -> Void = { _ in }
    ) throws {
        let hello = PeerHello(
            clientID: clientID ?? "peer \(peer)", p2pVersion: 5, listenPort: 0, capabilities: [], shared: places)
        let id = Self.connection(peer)
        let address = Endpoint(ip: ip ?? .v4(0x0a00_0001 + UInt32(peer)), port: 30303)
        self.places[peer] = places
        handle(.accepted(id, from: address))
        handle(.connection(id, [.identified(try Self.key(peer).publicKey), .ready(hello)]))
        try beforeStatus(&self)
        let genesis = try #require(try node.ethNode.chainStore.canonicalHead(0))
        let head = head ?? genesis
        let forks = ForkSchedule(
            config: node.ethNode.configuration.genesis.config, genesisHash: genesis.hash, genesisTime: genesis.timestamp
        )
        let forkID = forks.forkID(number: head.number, time: head.timestamp)
        let networkID = node.ethNode.configuration.networkID
        let version = version(of: peer)
        let status =
            version.hasBlockRange
            ? EthStatus(
                version: version, networkID: networkID, genesisHash: genesis.hash, forkID: forkID,
                range: BlockRange(earliest: 0, latest: head.number, latestHash: head.hash))
            : EthStatus(
                networkID: networkID, genesisHash: genesis.hash, forkID: forkID,
                totalDifficulty: head.totalDifficulty, headHash: head.hash)
        say(.status(status), by: peer)
    }

    mutating func leave(_ peer: Int) { handle(.connection(Self.connection(peer), [.closed(.network)])) }

    /// The versions of `eth` that the node offers, in the order of its capabilities.
    private var versions: [EthVersion] {
        EthVersion.offered(withCells: node.ethNode.configuration.blobVerifier != nil)
    }

    private func version(of peer: Int) -> EthVersion {
        let versions = versions
        return places[peer]?.last(where: versions.indices.contains).map { versions[$0] } ?? .eth68
    }

    mutating func say(_ message: EthMessage, by peer: Int) { say([message], by: peer) }

    /// The messages arrive in one read.
    mutating func say(_ messages: [EthMessage], by peer: Int) {
        let version = version(of: peer)
        let capability = versions.firstIndex(of: version) ?? Self.eth68
        handle(.connection(Self.connection(peer), messages.map { event($0, version: version.number, of: capability) }))
    }

    /// A peer sends all blocks of a chain as NewBlock.
    mutating func push(_ chain: Forge, by peer: Int) {
        for (block, head) in zip(chain.blocks, chain.heads) {
            say(.newBlock(block, totalDifficulty: head.totalDifficulty), by: peer)
        }
    }

    mutating func say(_ message: BlocksMessage, by peer: Int) { say(message, version: 1, of: Self.blocks, by: peer) }

    /// `snap/1` comes after `blocks`.
    static let snap = blocks + 1

    mutating func say(_ message: SnapMessage, by peer: Int) { say(message, version: 1, of: Self.snap, by: peer) }

    private mutating func say(_ message: some VersionedMessage, version: UInt64, of capability: Int, by peer: Int) {
        handle(.connection(Self.connection(peer), [event(message, version: version, of: capability)]))
    }

    private func event(_ message: some VersionedMessage, version: UInt64, of capability: Int) -> ConnectionEvent {
        var writer = RLPWriter()
        message.encode(version: version, into: &writer)
        return .message(capability: capability, id: message.id, payload: writer.bytes)
    }

    // MARK: What the node did

    /// The `eth` messages that a peer was sent.
    func eth(to peer: Int) -> [EthMessage] {
        let versions = versions
        return sent.compactMap { receiver, message in
            guard receiver == peer, versions.indices.contains(message.capability), let rlp = message.rlp else {
                return nil
            }
            return try? EthMessage(id: message.id, payload: rlp[...], version: versions[message.capability])
        }
    }

    /// The blocks that a peer was told of by `blocks/1`.
    func announced(to peer: Int) -> [UInt64] {
        sent.flatMap { receiver, message -> [UInt64] in
            guard receiver == peer, message.capability == Self.blocks, let rlp = message.rlp,
                case .newBlockHashes(let blocks)? = try? BlocksMessage(id: message.id, payload: rlp[...])
            else { return [] }
            return blocks.map(\.number)
        }
    }

    func ids(to peer: Int) -> [EthMessageID] { eth(to: peer).map(\.messageID) }

    func offences(of peer: Int) -> [Offence] {
        events.compactMap {
            if case .offence(let who, let offence) = $0, who.connection == Self.connection(peer) {
                offence
            } else {
                nil
            }
        }
    }

    func usefulness(of peer: Int) -> PeerStatus? {
        node.peerStatuses.first { $0.peer.connection == Self.connection(peer) }
    }

    /// Blocks brought first, in points.
    func blockPoints(of peer: Int) -> Int { usefulness(of: peer)?.reputation?.usefulness.blocks ?? 0 }

    func transactionPoints(of peer: Int) -> Int { usefulness(of: peer)?.reputation?.usefulness.transactions ?? 0 }

    /// Completes the held job that was begun first of those with a name.
    mutating func complete(_ name: String) throws {
        let at = try #require(held.firstIndex { "\($0.job.name)" == name }, "no such job: \(held.map(\.job.name))")
        let (id, job) = held.remove(at: at)
        finish(id, job)
    }

    /// Completes the held job that was begun first.
    mutating func completeFirst() throws {
        try #require(!held.isEmpty)
        let (id, job) = held.removeFirst()
        finish(id, job)
    }

    /// Completes the held job that was begun last.
    mutating func completeLast() throws {
        let (id, job) = try #require(held.last)
        held.removeLast()
        finish(id, job)
    }

    /// Completes what is held, and lets later jobs run at once.
    mutating func completeAll() throws {
        holdsJobs = false
        while !held.isEmpty { try completeFirst() }
    }

    mutating func perform(_ effect: KernelEffect, of index: Int) {
        switch effect {
        case .run(let id, let job):
            jobs.append("\(job.name)")
            if holdsJobs { held.append((id, job)) } else { finish(id, job) }
        case .send(let id, let messages):
            guard let peer = places.keys.first(where: { Self.connection($0) == id }) else { return }
            for message in messages {
                sent.append((peer, message))
                answer(message, of: peer)
            }
        case .dial(let id, _, _): dials.append(id)
        case .disconnect(let id, let reason): closed[id] = reason
        case .pause(let id): paused.insert(id)
        case .resume(let id): paused.remove(id)
        case .reply(let reply): reply()
        case .event(let event): events.append(event)
        case .resolveTexts(let lookup): lookups.append(lookup)
        case .topicEvent(let event, _): events.append(NodeEvent(event))
        case .demandAnswer, .sendDatagram, .resolve, .sendMulticast, .reach, .socket: break
        }
    }

    /// As a peer with the chain would.
    private mutating func answer(_ message: OutboundMessage, of peer: Int) {
        guard let server = servers[peer], server.answers > 0, message.capability <= Self.eth69, let rlp = message.rlp,
            let request = try? EthMessage(id: message.id, payload: rlp[...], version: .eth68)
        else { return }
        switch request {
        case .getBlockHeaders, .getBlockBodies:
            let answer = ChainServer(server.chain).answer(to: request, version: .eth68, maxBytes: 2 << 20)
            guard let answer else { return }
            servers[peer]?.answers -= 1
            say(answer, by: peer)
        default: break
        }
    }
}
