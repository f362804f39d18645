import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

@testable import StarlingSync

/// The way in which a test peer misbehaves.
enum Misbehaviour: Hashable, Sendable {
    case none
    /// Ignores every nth request.
    case lossy(Int)
    case silent
    /// Serves headers, but no bodies.
    case bodiless
    /// Announces a head that it can't deliver.
    case falseHead
    /// Bodies of other blocks.
    case falseBodies
    /// Headers that don't follow each other.
    case brokenLinks
    /// Malformed bodies.
    case garbage
    /// More items than asked for.
    case excess

    /// At most this many headers in a response.
    case limited(Int)
}

/// A peer of the node under test: a chain of its own, served by the real server.
struct TestPeer: Sendable {
    var peer: Peer
    var chain: TestChain
    let store: ChainStore
    var misbehaviour: Misbehaviour
    var latency: Duration
    var answered = 0
    var bodiesServed = 0
    var headersServed = 0

    init(_ id: UInt64, chain: TestChain, misbehaviour: Misbehaviour = .none, latency: Duration = .milliseconds(50))
        throws
    {
        peer = Peer.numbered(id)
        self.chain = chain
        self.misbehaviour = misbehaviour
        self.latency = latency
        store = ChainStore(MemoryStore())
        try chain.store(upTo: chain.blocks.count - 1, in: store)
    }

    /// As eth/68 announces it.
    var head: PeerHead {
        if misbehaviour == .falseHead { return PeerHead(hash: Hash32(filledWith: 0xee), totalDifficulty: .max) }
        return PeerHead(hash: chain.tip.hash, totalDifficulty: chain.totalDifficulty(chain.blocks.count - 1))
    }

    /// As eth/69 announces it.
    var rangeHead: PeerHead { PeerHead(hash: chain.tip.hash, number: chain.tip.number) }

    mutating func extend(to chain: TestChain) throws {
        self.chain = chain
        try chain.store(upTo: chain.blocks.count - 1, in: store)
    }

    /// Returns the response to a request; nil if the peer ignores it.
    mutating func answer(_ message: EthMessage) -> EthMessage? {
        answered += 1
        if misbehaviour == .silent { return nil }
        if case .lossy(let every) = misbehaviour, answered.isMultiple(of: every) { return nil }
        let honest = ChainServer(store).answer(to: message, version: .eth69)
        switch honest {
        case .blockBodies(let id, let bodies):
            let answer = corrupted(bodies)
            bodiesServed += answer.count
            return .blockBodies(requestID: id, answer)
        case .blockHeaders(let id, let headers):
            headersServed += headers.count
            return .blockHeaders(requestID: id, corrupted(headers))
        default: return honest
        }
    }

    private func corrupted(_ bodies: EncodedList<BlockBody>) -> EncodedList<BlockBody> {
        switch misbehaviour {
        case .bodiless: EncodedList(encoded: [[UInt8]]())
        case .falseBodies: EncodedList(encoded: bodies.items().map { _ in TestChain.genesis.body.rlp })
        case .garbage: EncodedList(encoded: [[0x83, 1, 2, 3]])
        case .excess: EncodedList(encoded: bodies.items() + [TestChain.genesis.body.rlp[...]])
        case .none, .lossy, .silent, .falseHead, .brokenLinks, .limited: bodies
        }
    }

    private func corrupted(_ headers: EncodedList<Header>) -> EncodedList<Header> {
        if case .limited(let count) = misbehaviour { return EncodedList(encoded: headers.items().prefix(count)) }
        guard misbehaviour == .brokenLinks, var changed = try? headers.decoded(), changed.count > 40 else {
            return headers
        }
        changed[changed.count - 2].extraData = [99]
        return EncodedList(changed)
    }
}

extension Peer {
    static func numbered(_ id: UInt64) -> Peer {
        Peer(
            connection: ConnectionID(rawValue: id), id: NodeID(Hash32(filledWith: UInt8(truncatingIfNeeded: id))),
            publicKey: PublicKey(), isInbound: false, clientID: "test/\(id)",
            endpoint: Endpoint(ip: .loopback, port: 30303))
    }
}

extension Hash32 {
    init(filledWith byte: UInt8) {
        self.init { for index in $0.indices { $0[index] = byte } }
    }
}
