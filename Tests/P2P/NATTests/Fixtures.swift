import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

@testable import StarlingNAT

let start = Instant(unixSeconds: 1_760_000_000)

func key(_ number: Int) -> PrivateKey {
    var random = NodeRandom(seed: UInt64(number), stream: 9)
    return PrivateKey.generate(using: &random)
}

/// Each number has its own subnet.
func address(_ number: Int) -> IPAddress { .v4(0x2200_0001 + UInt32(number) << 16) }

func peer(_ number: Int, at ip: IPAddress? = nil) -> Peer {
    let key = key(number).publicKey
    return Peer(
        connection: ConnectionID(rawValue: UInt64(number)), id: key.nodeID, publicKey: key, isInbound: true,
        clientID: "test", endpoint: Endpoint(ip: ip ?? address(number), port: 40_000))
}

/// A test harness with the `Reach`, peer book and clock of a numbered node.
struct Bench {
    var reach: Reach
    var book: PeerBook
    var now = start
    var availableUploadBytes = Int.max
    private let record: NodeRecord

    init(_ number: Int = 0, relays: Bool = false, isDiscovering: Bool = true, peers: [Peer] = []) throws {
        var options = ReachOptions()
        options.relays = relays
        let hello = LocalHello(clientID: "test", capabilities: ReachCapability.descriptors, listenPort: 30303)
        let random = NodeRandom(seed: UInt64(number))
        reach = Reach(
            options, key: key(number), hello: hello, isDiscovering: isDiscovering, given: [], families: .all,
            random: random, now: start)
        book = PeerBook(localID: key(number).publicKey.nodeID, random: random, now: start)
        var draft = NodeRecordDraft()
        draft.set(NodeRecord.Key.tcp, integer: 30303)
        record = try draft.signed(seq: 1, by: key(number))
        for peer in peers { reach.handle(.joined(peer), node, now: now) }
        _ = wait(0)
    }

    var node: Reach.Node {
        Reach.Node(book: book, record: record, availableUploadBytes: availableUploadBytes) { _ in nil }
    }

    @discardableResult
    mutating func receive(_ message: ReachMessage, from peer: Peer) -> [ReachEffect] {
        reach.handle(.received(message, from: peer), node, now: now)
        return reach.takeEffects(now: now)
    }

    mutating func wait(_ seconds: Int) -> [ReachEffect] {
        let end = now + .seconds(seconds)
        var effects = reach.takeEffects(now: now)
        while let deadline = reach.deadline, deadline <= end {
            now = max(now, deadline)
            reach.deadlineReached(node, now: now)
            effects += reach.takeEffects(now: now)
        }
        now = end
        return effects
    }
}

extension [ReachEffect] {
    var orders: [ReachOrder] { compactMap { if case .order(let order) = $0 { order } else { nil } } }

    func messages(to peer: Peer) -> [ReachMessage] {
        compactMap { if case .send(let message, peer.connection) = $0 { message } else { nil } }
    }

    /// The number of the first circuit that is opened.
    var circuit: UInt64? {
        lazy.compactMap { if case .send(.opened(let number, _), _) = $0 { number } else { nil } }.first
    }
}
