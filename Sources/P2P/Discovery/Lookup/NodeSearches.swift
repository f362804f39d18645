import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The node IDs that the owner wants to dial, and the addresses that other nodes have reported for them.
struct NodeSearches: Sendable {
    static let maxCount: Int = 64
    /// Several addresses are kept, so that one outdated or false report doesn't hide the right one.
    static let maxContacts: Int = 4

    /// The IDs whose lookups haven't started, oldest first.
    private(set) var queue: [NodeID] = []
    private var reports: BoundedMap<NodeID, [NodeContact]> = BoundedMap(capacity: 4 * maxCount)

    /// Queues a lookup, unless the queue is full or already has this ID.
    mutating func add(_ id: NodeID) {
        guard queue.count < Self.maxCount, !queue.contains(id) else { return }
        queue.append(id)
        reports[id] = contacts(of: id)
    }

    mutating func popFirst() -> NodeID? { queue.isEmpty ? nil : queue.removeFirst() }

    /// The reported addresses of a node, newest first.
    func contacts(of id: NodeID) -> [NodeContact] { reports[id] ?? [] }

    mutating func record(_ contact: NodeContact) {
        let others = contacts(of: contact.id).filter { $0.ip != contact.ip || $0.tcpPort != contact.tcpPort }
        reports[contact.id] = [contact] + others.prefix(Self.maxContacts - 1)
    }

    /// Returns a discv4 target near `id`. FINDNODE carries the preimage of an ID, which is unknown here.
    ///
    /// The best of 4,096 random keys shares about 12 leading bits with `id`. A response has 16 nodes, so that suffices
    /// for some tens of thousands of nodes.
    static func key(near id: NodeID, random: inout NodeRandom) -> PublicKey? {
        var bytes = random.bytes(PublicKey.byteCount)
        var best: (key: PublicKey, id: NodeID)?
        for attempt in 0..<4096 {
            bytes[0] = UInt8(attempt >> 8)
            bytes[1] = UInt8(attempt & 0xff)
            guard let key = PublicKey(bytes) else { continue }
            let candidate = key.nodeID
            if best.map({ id.isNearer(candidate, than: $0.id) }) ?? true { best = (key, candidate) }
        }
        return best?.key
    }
}
