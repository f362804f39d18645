package import StarlingBlocks
package import StarlingDevP2P
import StarlingEthWire
package import StarlingPrimitives
import StarlingSansIO
package import StarlingTopics

/// `blocks/1`: block gossip over a mesh of the peers that share the capability (docs/specs/blocks-1.md).
///
/// `TopicMesh` decides which peers get a block; this type encodes its decisions as messages, and assembles compact
/// blocks. Validation is left to the owner:
///
/// 1. On the event `assemble`, the owner passes in its pool. The event `block` follows, once for each block.
/// 2. If header and body are valid, the owner calls `verified`, which relays the block. Otherwise it calls
///    `bodyMismatched`, `blockRejected` or `forget`.
/// 3. After the import it calls `accepted`, which announces the block to the remaining peers, or `blockRejected` if
///    execution has failed.
///
/// `publish` sends blocks that didn't arrive over this capability.
package struct BlockGossip: Capability {
    /// The messages of `blocks/1`.
    package typealias Message = BlocksMessage

    /// An event for the owner of block gossip.
    package enum Event: Sendable {
        /// A compact block has arrived: call `assemble` with the pool.
        case assemble(Hash32)
        /// A complete block that is new to this node, with the total difficulty that the peer claims.
        case block(Block, totalDifficulty: UInt256, from: Peer)
        /// An unknown block for the downloader: it is too far from the head, or there is no capacity to assemble it.
        case announced(Hash32, number: UInt64, from: Peer)
        /// A peer is ready to receive blocks. It wasn't sent the blocks published before.
        case blocksWanted(by: Peer)
        /// Dial candidates from a useful peer. The addresses are unverified, and the peer may not have checked them
        /// either.
        case contacts([MeshContact], from: Peer)
    }

    /// `blocks/1`.
    package static let name = CapabilityName("blocks", version: 1)
    /// Messages as large as those of `eth`; 4 MiB or 256 messages buffered.
    package static let limits = IngressLimits(
        maxMessageBytes: EthLimits.maxMessageBytes, maxBufferedBytes: 4 << 20, maxBufferedMessages: 256)

    /// The mesh has a single topic, which all peers share.
    static let topic = 0

    /// The limits of block gossip.
    package let limits: BlockGossipLimits

    /// The number of this node's head. Blocks near it are assembled and fetched here.
    package var headNumber: UInt64 = 0 {
        didSet {
            let (lowest, isBelowZero) = headNumber.subtractingReportingOverflow(limits.fetchedBelowHead)
            if !isBelowZero { assembly.removeAll(below: lowest) }
        }
    }

    /// The number of bytes that may be sent now. Peers for which a block doesn't fit get an announcement instead.
    package var availableUploadBytes = Int.max

    /// The mesh of the peers that share the capability.
    package internal(set) var mesh: TopicMesh
    var members = MeshMembers()
    var states: [ConnectionID: PeerState] = [:]

    var seen: RecentSet<Hash32>
    var held: HeldBlocks
    var log: ArrivalLog
    var assembly: BlockAssembly<CompactForm>
    var unchecked = UncheckedBlocks()
    /// How many repair symbols compact blocks need for receivers that lack some transactions.
    var demand: RepairDemand
    /// Transactions that have just entered the pool.
    var fresh: RecentSet<Hash32>
    /// The transactions of recent proposals, some of which the pool may lack.
    package var proposed: [[Transaction]] = []

    /// The ingress rate limits of one peer, and the measurement of its round-trip time.
    struct PeerState: Sendable {
        var blocks: TokenBucket
        var announcements: TokenBucket
        var requests: TokenBucket
        var probe = RoundTripProbe()
    }

    package init(limits: BlockGossipLimits = BlockGossipLimits(), mesh: TopicLimits = TopicLimits()) {
        self.limits = limits
        self.mesh = TopicMesh(limits: mesh)
        seen = RecentSet(capacity: max(1, limits.maxSeen))
        assembly = BlockAssembly(limits: limits, maxPeers: TopicMesh.maxPeers)
        held = HeldBlocks(maxCount: limits.maxHeld, maxBytes: limits.maxHeldBytes)
        log = ArrivalLog(capacity: limits.maxArrivals)
        demand = RepairDemand(limits: limits)
        fresh = RecentSet(capacity: max(1, limits.maxFresh), lifetime: limits.freshFor)
        self.mesh.join(Self.topic)
    }

    /// The arrivals of the latest blocks, in the order in which this node learned of them.
    package var arrivals: [BlockArrival] { log.all }

    package mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        func bucket(_ burst: Double, _ perSecond: Double) -> TokenBucket {
            TokenBucket(burst: burst, perSecond: perSecond, now: node.now)
        }
        states[peer.connection] = PeerState(
            blocks: bucket(limits.blockBurst, limits.blocksPerSecond),
            announcements: bucket(limits.announcementBurst, limits.announcementsPerSecond),
            requests: bucket(limits.requestBurst, limits.requestsPerSecond))
        if members.join(peer, &mesh, &node) {
            mesh.peerSubscribed(peer.connection, to: Self.topic, now: node.now)
            node.emit(.blocksWanted(by: peer))
            probe(peer, &node)
        }
        carryOut(&node)
    }

    /// Measures the round trip to a peer, if that is due.
    mutating func probe(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard mesh.knows(peer.connection),
            let id = states[peer.connection]?.probe.begin(now: node.now, random: &node.random)
        else { return }
        node.send(.getBlocks(requestID: id, []), to: peer)
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        states[peer.connection] = nil
        members.leave(peer, &mesh, &node)
        unchecked.removeAll(of: peer)
        assembly.peerLeft(peer, now: node.now)
        carryOut(&node)
    }

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message {
        case .graft where !mesh.knows(peer.connection):
            // The mesh is full.
            let seconds = UInt64(mesh.limits.pruneBackoff.inSeconds)
            node.send(.prune(MeshPrune(seconds: seconds)), to: peer)
        case .graft:
            mesh.receivedGraft(Self.topic, from: peer.connection, now: node.now, random: &node.random)
        case .prune(let prune):
            let contacts = members.received(prune, of: Self.topic, from: peer, &mesh, &node)
            if !contacts.isEmpty { node.emit(.contacts(contacts, from: peer)) }
        case .want(let ids): mesh.receivedWant(ids, from: peer.connection)
        case .dontWant(let ids): mesh.receivedDontWant(ids, from: peer.connection)
        case .newBlockHashes(let blocks): receivedAnnouncements(blocks, from: peer, &node)
        case .compactBlock(let block): receivedCompact(block, from: peer, &node)
        case .getBlockTransactions(let id, let hash, let indices):
            respond(id, hash, indices, to: peer, &node)
        case .blockTransactions(let id, let transactions): receivedTransactions(id, transactions, from: peer, &node)
        case .getBlocks(let id, let hashes): respond(id, hashes, to: peer, &node)
        case .blocks(let id, let blocks): receivedBlocks(id, blocks, from: peer, &node)
        }
        carryOut(&node)
    }

    package mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        assembly.deadlineReached(now: node.now)
        carryOutAssembly(&node)
        mesh.deadlineReached(now: node.now, random: &node.random)
        carryOut(&node)
    }

    /// Carries out the actions of the assembly and the mesh, and updates the deadline.
    mutating func carryOut(_ node: inout CapabilityContext<Self>) {
        carryOutAssembly(&node)
        for action in mesh.takeActions() {
            switch action {
            case .have(_, let ids, let connection): announce(ids, to: connection, &node)
            case .send(let id, let connections): if let block = held[id] { push(block, id, to: connections, &node) }
            // `held` has its own limits, whatever the mesh remembers.
            case .forget: break
            case .graft, .prune, .want, .dontWant, .offence: members.carryOut(action, &node)
            }
        }
        node.deadline = [mesh.deadline, assembly.deadline].compactMap { $0 }.min()
    }

    private func announce(
        _ ids: [TopicMessageID], to connection: ConnectionID, _ node: inout CapabilityContext<Self>
    ) {
        let blocks = ids.compactMap { held[$0]?.block.block }
            .map { BlockID(number: $0.number, hash: $0.hash) }
        for part in blocks.parts(of: BlocksMessageLimits.maxAnnounced) {
            members.send(.newBlockHashes(part), to: [connection], &node)
        }
    }

    /// Sends a block to as many peers as the upload budget allows, but at least to one: a peer that has requested it is
    /// waiting.
    private mutating func push(
        _ block: HeldBlocks.Held, _ id: TopicMessageID, to connections: [ConnectionID],
        _ node: inout CapabilityContext<Self>
    ) {
        let compact = compact(block, &node)
        let count = max(1, availableUploadBytes / max(1, compact.byteCount))
        members.send(.compactBlock(compact), to: Array(connections.prefix(count)), &node)
        guard count < connections.count else { return }
        node.noteHeldBack()
        let rest = Array(connections.dropFirst(count))
        mesh.withheld(id, from: rest)
        let header = block.block.block
        let announcement = BlockID(number: header.number, hash: header.hash)
        members.send(.newBlockHashes([announcement]), to: rest, &node)
    }
}
