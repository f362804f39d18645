import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The mesh's metadata about one message. The mesh's owner stores the content.
struct MeshMessage: Sendable {
    let topic: Int
    let bytes: Int
    /// The heartbeat in which it arrived.
    let beat: UInt32
    let arrived: Instant
    /// The peer that sent it first; nil for a message of this node.
    var source: Int?
    /// Whether this node had to request it, because no mesh neighbour pushed it in time.
    var isPulled = false
    var isAccepted = false
    /// Whether the owner has dropped its content, so that it is requested again.
    var isLost = false
    /// The heartbeat at which announcing began; nil while the message isn't announced.
    var announcedFrom: UInt32?
    /// Peers that have the message: they have sent it, announced it, or sent `dontWant` for it.
    var holders = PeerSet()
    /// Peers that this node has sent it to.
    var receivers = PeerSet()
    /// Peers that need no announcement: this node has announced it to them, or they have sent it.
    var told = PeerSet()
    /// Peers that have announced it, and haven't sent it.
    var announcers = PeerSet()

    /// Records a copy from a peer. If the message was announced first, `promise` supplies its announcers.
    mutating func arrived(from slot: Int, _ promise: WantedMessage?) {
        if let promise { announcers = promise.announcers }
        holders = holders.union(announcers)
        holders.insert(slot)
        told.insert(slot)
        announcers.remove(slot)
        isLost = false
    }
}

/// The newest messages by id. Bounded in number, bytes and age.
struct MeshCache: Sendable {
    private(set) var messages: [TopicMessageID: MeshMessage] = [:]
    /// The ids, the oldest first.
    private(set) var ids = Deque<TopicMessageID>()
    private(set) var bytes = 0

    var count: Int { messages.count }

    subscript(id: TopicMessageID) -> MeshMessage? {
        get { messages[id] }
        _modify { yield &messages[id] }
    }

    mutating func insert(_ message: MeshMessage, _ id: TopicMessageID) {
        guard messages.updateValue(message, forKey: id) == nil else { return }
        ids.append(id)
        bytes += message.bytes
    }

    /// Removes and returns the oldest message if it is too old or there are too many; otherwise nil.
    mutating func evict(_ limits: TopicLimits, beat: UInt32) -> TopicMessageID? {
        guard let id = ids.first, let first = messages[id] else { return nil }
        let isOld = beat &- first.beat >= limits.cachedBeats
        guard isOld || count > limits.maxCached || bytes > limits.maxCachedBytes && count > 1 else { return nil }
        ids.removeFirst()
        messages[id] = nil
        bytes -= first.bytes
        return id
    }

    /// Removes a peer that has disconnected, because its slot will be reused.
    mutating func removePeer(_ slot: Int) {
        for id in ids {
            messages[id]?.holders.remove(slot)
            messages[id]?.receivers.remove(slot)
            messages[id]?.told.remove(slot)
            messages[id]?.announcers.remove(slot)
            if messages[id]?.source == slot { messages[id]?.source = nil }
        }
    }
}
