import StarlingDevP2P
import StarlingEthCrypto
import StarlingSansIO

/// Messages that await validation or their height. Each peer has a quota.
struct MessageQueue: Sendable {
    /// The origin of a message.
    enum Source: Hashable, Sendable {
        case peer(Peer)
        /// A topic, which awaits a validation verdict.
        case topic(TopicMessageID, Peer)

        var peer: Peer {
            switch self {
            case .peer(let peer), .topic(_, let peer): peer
            }
        }

        var needsVerdict: Bool { if case .topic = self { true } else { false } }
    }

    struct Entry: Hashable, Sendable {
        let message: QBFTMessage
        let source: Source
        /// The rebroadcast step of a topic message (`QBFT.validatorTopic`).
        var step: UInt8 = 0
        /// Whether the check has removed unsigned bytes, so that the message as it arrived must not be forwarded.
        var isStripped: Bool = false
    }

    /// Identifies a topic message with unsigned parts, of which anyone can create variants.
    private struct Relayed: Hashable, Sendable {
        let signature: Signature
        let step: UInt8
        /// A stripped copy doesn't stand for an intact one, which may already await its verdict under the same ID.
        var isStripped: Bool = false
    }

    /// Proposals and round changes may carry a block of up to 10 MiB.
    private static let limits = TurnQueue<ConnectionID, Entry>.Limits(
        maxCount: 4096, maxBytes: 64 << 20, shareCount: 512, shareBytes: 24 << 20)
    /// The number of future heights whose messages are kept. A node that is further behind must sync before it votes.
    private static let maxLead: UInt64 = 2
    /// The maximum number of messages checked in one job.
    private static let maxBatch = 64

    private var ready = TurnQueue<ConnectionID, Entry>(limits: limits)
    private var early = TurnQueue<ConnectionID, Entry>(limits: limits)
    /// The signatures of valid messages: the same message may arrive from several peers.
    private var known = RecentSet<Signature>(capacity: 4096)
    /// The complete bytes of the valid messages that have no unsigned parts.
    private var votes = RecentSet<[UInt8]>(capacity: 1024)
    private var relayed = RecentSet<Relayed>(capacity: 1024)
    /// The number of messages that were dropped because a limit was reached.
    private(set) var droppedCount: UInt64 = 0
    /// The dropped topic messages that still need a verdict. The engine drains this list.
    var evicted: [TopicMessageID] = []

    var isEmpty: Bool { ready.isEmpty }

    /// Whether the same message was found to be valid before, byte for byte. A message with unsigned parts is never known: they may
    /// differ.
    func isKnown(_ message: QBFTMessage) -> Bool {
        message.kind?.isWrapped == false && votes.contains([message.id] + message.payload)
    }

    /// Whether a valid copy of this message was already relayed on the topic for this step.
    func isRelayed(_ message: QBFTMessage, step: UInt8, isStripped: Bool = false) -> Bool {
        message.signature.map { relayed.contains(Relayed(signature: $0, step: step, isStripped: isStripped)) } ?? false
    }

    /// Whether a message is for one of the next heights.
    func isEarly(_ message: QBFTMessage, at height: UInt64) -> Bool {
        message.height > height && message.height - height <= Self.maxLead
    }

    /// - Parameter height: the number of the block that is being decided.
    /// - Returns: false if the message isn't needed.
    mutating func append(_ entry: Entry, at height: UInt64) -> Bool {
        let message = entry.message
        guard let signature = message.signature, message.height == height || isEarly(message, at: height),
            !known.contains(signature) || entry.source.needsVerdict
        else { return false }
        let owner = entry.source.peer.connection
        let dropped =
            message.height == height
            ? ready.append(entry, bytes: message.payload.count, of: owner)
            : early.append(entry, bytes: message.payload.count, of: owner)
        droppedCount += UInt64(dropped.count)
        for case .topic(let id, _) in dropped.map(\.source) { evicted.append(id) }
        return !dropped.contains(entry)
    }

    /// The messages to check next.
    mutating func takeBatch() -> [Entry] {
        var batch: [Entry] = []
        while batch.count < Self.maxBatch, let entry = ready.popFirst() { batch.append(entry) }
        return batch
    }

    /// Records a valid message. Copies aren't deduplicated before that, because their unsigned parts may differ.
    ///
    /// - Returns: whether it is the first copy.
    @discardableResult
    mutating func checked(_ entry: Entry, now: Instant) -> Bool {
        guard let signature = entry.message.signature else { return false }
        if entry.message.kind?.isWrapped == false {
            votes.insert([entry.message.id] + entry.message.payload, now: now)
        } else if entry.source.needsVerdict {
            relayed.insert(Relayed(signature: signature, step: entry.step, isStripped: entry.isStripped), now: now)
        }
        return known.insert(signature, now: now)
    }

    /// Called when a new height begins.
    mutating func begin(_ height: UInt64) {
        var waiting: [Entry] = []
        while let entry = early.popFirst() { waiting.append(entry) }
        for entry in waiting { _ = append(entry, at: height) }
    }
}
