import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// The consensus messages that this node has announced, kept for its peers' requests. Messages that carry the same
/// block share its transactions.
struct OfferedMessages: Sendable {
    private struct Entry: Sendable {
        let id: TopicMessageID
        let message: OutlinedMessage
        /// When the head first changed after the message was accepted.
        var outdatedAt: Instant?
        var servedBytes: [ConnectionID: Int] = [:]
    }

    private static let maxBytes: Int = 32 << 20
    /// How long an outdated message is still served, for peers that are behind.
    private static let retention: Duration = .seconds(30)

    private var entries: [Entry] = []
    private var head: Hash32?

    /// The messages since the head last changed, oldest first.
    var current: [TopicMessageID] { entries.filter { $0.outdatedAt == nil }.map(\.id) }

    /// The transactions of each distinct block.
    var bodies: [[Transaction]] {
        var digests: Set<Hash32> = []
        return entries.filter { digests.insert($0.message.outline.digest).inserted }.map(\.message.transactions)
    }

    /// Returns false if the message is already here.
    mutating func insert(_ message: OutlinedMessage, id: TopicMessageID) -> Bool {
        guard !entries.contains(where: { $0.id == id }) else { return false }
        let twin = entries.first { $0.message.outline.digest == message.outline.digest }?.message ?? message
        entries.append(
            Entry(id: id, message: OutlinedMessage(outline: message.outline, transactions: twin.transactions)))
        var (digests, bytes) = (Set<Hash32>(), 0)
        let kept = entries.reversed().map(\.message.outline).prefix { outline in
            bytes += outline.byteCount + (digests.insert(outline.digest).inserted ? outline.transactionBytes : 0)
            return bytes <= Self.maxBytes
        }
        entries = entries.suffix(min(kept.count, MessageDownloads.maxAnnounced))
        return true
    }

    mutating func setHead(_ hash: Hash32, now: Instant) {
        guard exchange(&head, with: hash) != hash else { return }
        entries.removeAll { now - ($0.outdatedAt ?? now) > Self.retention }
        for index in entries.indices where entries[index].outdatedAt == nil { entries[index].outdatedAt = now }
    }

    mutating func peerLeft(_ peer: Peer) {
        for index in entries.indices { entries[index].servedBytes[peer.connection] = nil }
    }

    /// Serves a request for transactions, or for the outline if `indices` is nil. A peer may fetch each message twice,
    /// which it needs if short IDs collide.
    ///
    /// - Parameter capacity: the size in bytes at which the response ends. It always has at least one transaction.
    mutating func serve(_ indices: TransactionIndices?, of id: TopicMessageID, to peer: Peer, capacity: Int = .max)
        -> BFTMessage.Body
    {
        guard let index = entries.firstIndex(where: { $0.id == id }) else { return .gone }
        let (outline, all) = (entries[index].message.outline, entries[index].message.transactions)
        let served = entries[index].servedBytes[peer.connection] ?? 0
        guard served < 2 * (outline.byteCount + outline.transactionBytes) else { return .gone }
        guard let indices = indices?.indices else {
            entries[index].servedBytes[peer.connection] = served + outline.byteCount
            return .outline(outline)
        }
        guard indices.allSatisfy(all.indices.contains) else { return .gone }
        var (response, bytes) = ([Transaction](), 0)
        for position in indices where bytes < max(1, capacity) {
            response.append(all[position])
            bytes += all[position].size
        }
        entries[index].servedBytes[peer.connection] = served + bytes
        return .transactions(EncodedList(response))
    }
}

extension Block {
    /// Whether a proposal has already carried the transactions to all nodes, so that the block needs no repair symbols.
    func isAmong(_ proposed: [[Transaction]]) -> Bool {
        proposed.contains { $0.elementsEqual(transactions) { $0.hash == $1.hash } }
    }
}
