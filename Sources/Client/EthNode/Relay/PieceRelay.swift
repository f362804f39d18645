import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTopics

/// Publishes and receives large blocks over `st.piece/1`, for a consensus engine that is a `ManifestSigner`.
struct PieceRelay: Sendable {
    private let channel: PieceChannel
    private let key: PrivateKey?
    /// The validators after the head, whose manifests are trusted.
    private var validators: Set<Address>

    /// Returns nil if the consensus doesn't use pieces.
    init?(_ configuration: EthConfiguration, genesis: Hash32, head: ChainHead, store: ChainStore) {
        guard let signer = configuration.consensus as? any ManifestSigner else { return nil }
        (channel, key) = (PieceChannel(genesis: genesis), signer.manifestKey)
        validators = Set(Self.readValidators(after: head, configuration.rules, store) ?? [])
    }

    /// Reads the validators from the store. Returns nil on an error, so that the previous set stays trusted.
    static func readValidators(after head: ChainHead, _ rules: any ConsensusRules, _ store: ChainStore) -> [Address]? {
        (try? rules.producers(after: head, chain: store))?.all
    }

    func subscribe(_ node: inout ChainContext) {
        node.emit(.kernel(.pieceRequest(.subscribe(channel, publishers: validators))))
    }

    mutating func update(validators: [Address], _ node: inout ChainContext) {
        guard self.validators != Set(validators) else { return }
        self.validators = Set(validators)
        subscribe(&node)
    }

    /// Publishes this node's own block in pieces, if it is large. Call this before it is published over `blocks/1`.
    func publish(_ block: Block, totalDifficulty: UInt256, _ node: inout ChainContext) {
        guard let key, validators.contains(key.publicKey.address),
            block.transactions.reduce(0, { $0 + $1.size }) >= BlockPayload.minTransactionBytes
        else { return }
        let peers = node.hosts.blocks.peers.filter { $0.shared.contains(PiecesCapability.name) }
        guard !peers.isEmpty else { return }
        let payload = BlockPayload.encode(
            GossipBlock(block: block, totalDifficulty: totalDifficulty), nonce: node.kernel.random.next(),
            gossip: node.hosts.blocks.capability)
        let id = TopicMessageID(prefixOf: block.hash)
        guard let payload,
            let manifest = PieceManifest(
                payload: payload, on: channel, subject: id, timestamp: node.unixTime.unixSeconds, key: key)
        else { return }
        node.emit(.kernel(.pieceRequest(.publish(manifest, payload: payload))))
        Self.expect(id, peers: peers.map(\.connection), &node)
    }

    /// Handles an event of the channel. Returns the block if one was reconstructed.
    func handle(_ event: PieceEvent, pool: TransactionPool, _ node: inout ChainContext) -> PushedBlock? {
        switch event.change {
        case .started(let peers): Self.expect(event.subject, peers: peers, &node)
        case .failed: Self.stopExpecting(event.subject, &node)
        case .completed(let bytes, let peer):
            let gossip = node.hosts.blocks.capability
            guard let payload = BlockPayload(bytes, subject: event.subject, from: peer, gossip: gossip, pool: pool)
            else {
                Self.stopExpecting(event.subject, &node)
                return nil
            }
            return PushedBlock(
                content: .block(payload.block), source: BlockSource(peer: peer, path: .pieces(lack: payload.lack)))
        }
        return nil
    }

    /// Falls back to `blocks/1` for a block whose pieces are unusable.
    static func stopExpecting(_ id: TopicMessageID, _ node: inout ChainContext) {
        let now = node.now
        node.withBlocks { $0.updateMesh(&$1) { $0.stopExpecting(id, now: now) } }
    }

    private static func expect(_ id: TopicMessageID, peers: [ConnectionID], _ node: inout ChainContext) {
        let now = node.now
        node.withBlocks {
            $0.updateMesh(&$1) { $0.expect(id, peers: peers, patience: BlockPayload.patience, now: now) }
        }
    }
}
