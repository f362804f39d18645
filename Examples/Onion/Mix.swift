import Foundation
import StarlingP2P

/// A mix node. It removes one layer from each packet, holds the packet for a random time, and forwards it.
struct Mix: Capability {
    /// A signed transaction to send anonymously.
    typealias Command = [UInt8]

    enum Event {
        case relayed(from: NodeID, to: NodeID, after: Duration)
        /// This node is the exit, so the application should submit the transaction.
        case exited([UInt8], from: NodeID, after: Duration)
        case dropped(String)
    }

    struct Message: CodableMessage {
        /// The packet's associated data. Packets expire with their epoch, which bounds the replay cache.
        let epoch: UInt64
        let packet: [UInt8]
    }

    private enum Action {
        case forward(Message, to: NodeContact)
        case exit([UInt8])
    }

    static let name: CapabilityName = CapabilityName("onion", version: 1)
    static let hops: Int = 5
    static let meanDelay: Duration = .seconds(5)
    static let epochSeconds: UInt64 = 600
    static let connectTimeout: Duration = .seconds(30)
    /// Each peer's share of the queue, and of an epoch's replay cache.
    static let (maxHeld, maxPerEpoch): (Int, Int) = (64, 1_000)

    private let key: PrivateKey
    private let others: [NodeContact]
    private var held: [(source: NodeID, since: Instant, due: Instant, action: Action)] = []
    private var seen: [UInt64: (secrets: Set<Hash32>, counts: [NodeID: Int])] = [:]

    init(key: PrivateKey, directory: [NodeContact]) {
        (self.key, others) = (key, directory.filter { $0.publicKey != key.publicKey })
    }

    mutating func commandReceived(_ transaction: [UInt8], _ node: inout CapabilityContext<Self>) {
        let path: [NodeContact] = Array(others.shuffled(using: &node.random).prefix(Self.hops))
        let route = zip(path, path.dropFirst().map(\.id.bytes) + [transaction]).map { ($0.publicKey, $1) }
        let epoch: UInt64 = node.unixTime.unixSeconds / Self.epochSeconds
        guard path.count == Self.hops,
            let packet = SphinxPacket(
                route: route, sessionKey: .generate(using: &node.random), associatedData: Array("\(epoch)".utf8))
        else { return node.emit(.dropped("sending needs \(Self.hops) other mixes and at most 1,005 bytes")) }
        hold(.forward(Message(epoch: epoch, packet: packet.bytes), to: path[0]), from: key.publicKey.nodeID, &node)
    }

    // A bad packet is no offence, because the previous hop can't see inside it.
    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        let (epoch, now): (UInt64, UInt64) = (message.epoch, node.unixTime.unixSeconds / Self.epochSeconds)
        seen = seen.filter { $0.key + 1 >= now }
        guard epoch <= now + 1, epoch + 1 >= now, others.contains(where: { $0.id == peer.id }),
            seen[epoch]?.counts[peer.id] ?? 0 < Self.maxPerEpoch
        else {
            return node.emit(.dropped("\(peer) isn't in the directory, exceeds its quota or sent an expired packet"))
        }
        guard let packet = SphinxPacket(message.packet),
            let (payload, next, secret) = packet.peeled(with: key, associatedData: Array("\(epoch)".utf8)),
            seen[epoch, default: ([], [:])].secrets.insert(secret).inserted
        else { return node.emit(.dropped("a packet from \(peer) is damaged or replayed")) }
        seen[epoch]?.counts[peer.id, default: 0] += 1
        guard let next else { return hold(.exit(payload), from: peer.id, &node) }
        guard let id = NodeID(payload), let contact = others.first(where: { $0.id == id }) else {
            return node.emit(.dropped("a packet's next hop isn't in the directory"))
        }
        hold(.forward(Message(epoch: epoch, packet: next.bytes), to: contact), from: peer.id, &node)
    }

    /// The delay is exponential, so the time that a packet has waited says nothing about when it will leave.
    private mutating func hold(_ action: Action, from source: NodeID, _ node: inout CapabilityContext<Self>) {
        guard held.count(where: { $0.source == source }) < Self.maxHeld else {
            return node.emit(.dropped("\(Self.maxHeld) packets from \(source.short) are already queued"))
        }
        let delay: Duration = Self.meanDelay * -log(Double.random(in: 1e-6...1, using: &node.random))
        held.append((source, node.now, node.now + delay, action))
        deadlineReached(&node)
    }

    /// If two mixes dial each other at once, one connection closes again. Waiting a second keeps packets off that one.
    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        for index in held.indices {
            guard case .forward(_, let next) = held[index].action, next.id == peer.id else { continue }
            held[index].due = max(held[index].due, node.now + .seconds(1))
        }
        deadlineReached(&node)
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        let now: Instant = node.now
        held.removeAll { source, since, due, action in
            guard due <= now else { return false }
            switch action {
            case .exit(let transaction): node.emit(.exited(transaction, from: source, after: now - since))
            case .forward(let message, let next):
                if let peer = node.peers.first(where: { $0.id == next.id }) {
                    node.send(message, to: peer)
                    node.emit(.relayed(from: source, to: next.id, after: now - since))
                } else if now < due + Self.connectTimeout {
                    // Dialing any earlier would tell the next hop when the packet arrived here.
                    node.addStaticPeer(next)
                    return false
                } else {
                    node.emit(.dropped("the next hop \(next.id.short) is unreachable"))
                }
            }
            return true
        }
        node.deadline = held.map { $0.due > now ? $0.due : $0.due + Self.connectTimeout }.min()
    }
}
