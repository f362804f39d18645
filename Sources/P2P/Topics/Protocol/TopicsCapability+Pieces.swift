package import DevP2P
package import EthCrypto
import Primitives
import SansIO

// Messages of topics with trusted publishers, which also travel over `st.piece/1`.
extension TopicsCapability {
    /// Smaller messages gain too little from pieces.
    package static let minPiecesBytes: Int = 256 << 10
    /// How long an announced message isn't requested while its pieces are arriving.
    package static let piecesPatience: Duration = .seconds(2)

    /// Returns a topic as its owner subscribed to it, with its publishers; nil if `owner` doesn't own it.
    package func subscription(to topic: Topic, owner: Int) -> Topic? {
        number(of: topic).flatMap { topics[$0] }.flatMap { $0.owner == owner ? $0.topic : nil }
    }

    /// Returns the manifest for a message of this node; nil if the message isn't published in pieces.
    package func manifest(
        for bytes: [UInt8], on topic: Topic, owner: Int, key: PrivateKey, timestamp: UInt64
    ) -> PieceManifest? {
        guard bytes.count >= Self.minPiecesBytes,
            subscription(to: topic, owner: owner)?.publishers.contains(key.publicKey.nodeID) == true
        else { return nil }
        let id: TopicMessageID = Self.messageID(bytes, topic)
        guard !mesh.hasSeen(id) else { return nil }
        return PieceManifest(
            payload: bytes, on: PieceChannel(topic: topic), subject: id, timestamp: timestamp, key: key)
    }

    /// Records that this node has published a message in pieces to these peers. Call `publish` next.
    package mutating func publishedPieces(
        of manifest: PieceManifest, to peers: [ConnectionID], _ node: inout CapabilityContext<Self>
    ) {
        if manifest.layout.payloadBytes > mesh.limits.maxMessageBytes {
            mesh.seen.insert(manifest.subject, now: node.now)
        } else {
            mesh.expect(manifest.subject, peers: peers, patience: Self.piecesPatience, now: node.now)
        }
    }

    package mutating func handle(_ event: PieceEvent, on topic: Topic, _ node: inout CapabilityContext<Self>) {
        switch event.change {
        case .started(let peers): mesh.expect(event.subject, peers: peers, patience: Self.piecesPatience, now: node.now)
        case .failed: mesh.stopExpecting(event.subject, now: node.now)
        case .completed(let bytes, let peer): receivedPayload(bytes, on: topic, from: peer, &node)
        }
        carryOut(&node)
    }

    /// The message enters the mesh without a source, so a rejection penalizes no peer: peers forward pieces before
    /// they can validate them.
    private mutating func receivedPayload(
        _ bytes: [UInt8], on topic: Topic, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        let id: TopicMessageID = Self.messageID(bytes, topic)
        guard let number = number(of: topic), let open = topics[number], !mesh.hasSeen(id) else { return }
        // Without stored content, a message that is too large for `topics/1` is never forwarded or announced there.
        let fits: Bool = bytes.count <= mesh.limits.maxMessageBytes
        mesh.enter(id, bytes: fits ? bytes.count : 0, topic: number, now: node.now)
        if fits { contents[id] = Content(topic: number, bytes: bytes[...]) }
        node.emit(.message(TopicMessage(topic: open.topic, id: id, bytes: bytes, from: peer), owner: open.owner))
    }
}
