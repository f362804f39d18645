import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingTopics

/// An `st.piece/1` capability with three subscribed peers, whose round-trip times are 2, 4 and 200 ms.
struct PiecesHost {
    struct Sent: Hashable {
        let peer: Int
        let message: PiecesMessage
    }

    static let channel: PieceChannel = PieceChannel(topic: Topic("large"))

    let peers: [Peer] = (0..<3).map { makePeer(UInt64($0)) }
    let keys: [PrivateKey]
    private(set) var host: CapabilityHost<PiecesCapability> = CapabilityHost(PiecesCapability())
    var node: HostContext<PieceEvent> = HostContext(now: .start, random: NodeRandom(seed: 1))
    var sent: [Sent] = []
    var events: [PieceEvent.Change] = []
    var offences: [Offence] = []

    /// All keys but the last are trusted. The far peer wants every piece pushed.
    init() throws {
        keys = try (1...6).map { try PrivateKey([UInt8](repeating: $0, count: 32)) }
        let publishers: Set<Address> = Set(keys.dropLast().map(\.publicKey.address))
        host.withContext(&node) { $0.subscribe(to: Self.channel, publishers: publishers, owner: .host(0), &$1) }
        for (index, milliseconds) in [2, 4, 200].enumerated() {
            try take(.joined(peers[index], index: 0))
            try receive(.subscribe(Self.channel, stripes: index == 2 ? PieceSet(first: 64) : []), from: index)
            guard case .ping(let nonce)? = sent.last?.message else { throw WireError.ruleBroken }
            try run(for: .milliseconds(milliseconds))
            try receive(.pong(nonce), from: index)
        }
        try run(for: .seconds(5))
        sent = []
    }

    /// Returns a manifest and its Piece messages.
    func payload(
        bytes: Int = 40_000, seed: UInt64 = 0, signer: Int = 0, age: Int64 = 0
    ) throws -> (manifest: PieceManifest, pieces: [PiecesMessage], bytes: [UInt8]) {
        var random: NodeRandom = NodeRandom(seed: seed)
        let content: [UInt8] = bytes > 100_000 ? Array(repeating: 7, count: bytes) : random.bytes(bytes)
        let manifest: PieceManifest = try #require(
            PieceManifest(
                payload: content, on: Self.channel, subject: TopicMessageID(0, seed),
                timestamp: UInt64(Int64(node.now.unixSeconds) - age), key: keys[signer]))
        let pieces: [PiecesMessage] = (0..<manifest.layout.count).map {
            .piece(manifest.id, index: $0, hops: 5, content[manifest.layout.range(of: $0)])
        }
        return (manifest, pieces, content)
    }

    mutating func receive(_ message: PiecesMessage, from peer: Int) throws {
        var writer: RLPWriter = RLPWriter()
        message.encode(into: &writer)
        try take(.received(peers[peer].connection, index: 0, id: message.id, payload: writer.bytes))
    }

    mutating func run(for duration: Duration) throws {
        let end: Instant = node.now + duration
        while let deadline = host.deadline, deadline <= end {
            node.now = max(node.now, deadline)
            try take(.deadlineReached)
        }
        node.now = end
    }

    /// Removes the sent messages, and returns the receivers of those of one kind.
    mutating func receivers(of kind: PiecesMessage.Kind) -> [Int] {
        defer { sent = [] }
        return sent.filter { $0.message.id == kind.rawValue }.map(\.peer)
    }

    func count(_ name: String) -> Double { host.namedMetrics.first { $0.name == "pieces_\(name)_total" }?.value ?? 0 }

    mutating func take(_ call: HostCall) throws {
        host.take(call, &node)
        for effect in node.effects {
            switch effect {
            case .send(let connection, let message):
                let decoded: PiecesMessage = try PiecesMessage(id: message.id, payload: try #require(message.rlp)[...])
                sent.append(Sent(peer: Int(connection.rawValue), message: decoded))
            case .event(let event): events.append(event.change)
            case .offence(_, let offence): offences.append(offence)
            default: break
            }
        }
        node.effects = []
    }
}
