public import DevP2P
public import RLP

/// The messages of `topics/1` (docs/specs/topics-1.md). Each names a topic by the number that its sender has given in
/// `subscribe`.
///
///     0   Subscribe    [[number, name], …]                      the sender subscribes to topics
///     1   Unsubscribe  [number, …]                              the sender leaves topics
///     2   Graft        [number, …]                              the sender has added the receiver to its meshes
///     3   Prune        [number, seconds, [[ip, port, key], …]]  it has removed the receiver; other peers to try
///     4   Have         [number, [id, …]]                        messages that the sender can serve
///     5   Want         [id, …]                                  requests announced messages
///     6   DontWant     [id, …]                                  messages that the sender already has
///     7   Publish      [number, bytes]                          a message of a topic
///
/// An id is the first 16 bytes of the Keccak-256 hash of name, zero byte and content.
public enum TopicsMessage: CapabilityMessage {
    case subscribe([TopicSubscription])
    case unsubscribe([UInt64])
    case graft([UInt64])
    case prune(topic: UInt64, MeshPrune)
    case have(topic: UInt64, [TopicMessageID])
    case want([TopicMessageID])
    case dontWant([TopicMessageID])
    case publish(topic: UInt64, ArraySlice<UInt8>)

    public static let reservedIDs = UInt8(TopicsMessageID.allCases.count)

    public static func traceName(of id: UInt8) -> String? { traceName(ofCase: TopicsMessageID(rawValue: id)) }

    public var id: UInt8 { messageID.rawValue }

    private var messageID: TopicsMessageID {
        switch self {
        case .subscribe: .subscribe
        case .unsubscribe: .unsubscribe
        case .graft: .graft
        case .prune: .prune
        case .have: .have
        case .want: .want
        case .dontWant: .dontWant
        case .publish: .publish
        }
    }
}

extension TopicsMessage: MeshControl {
    package static func graft(of topic: Int) -> Self { .graft([UInt64(topic)]) }

    package static func prune(of topic: Int, _ prune: MeshPrune) -> Self { .prune(topic: UInt64(topic), prune) }
}

extension TopicsMessage {
    /// Only content may wait if upload is limited.
    public var uploadClass: UploadClass {
        switch self {
        case .subscribe, .unsubscribe, .graft, .prune, .have, .want, .dontWant: .control
        case .publish: .relay
        }
    }

    /// Classifies a message. Subscriptions and mesh control messages count as `other`, so they are never dropped.
    public static func use(of id: UInt8) -> MessageUse {
        switch TopicsMessageID(rawValue: id) {
        case .have, .publish: .gossip
        case .want: .request
        case .subscribe, .unsubscribe, .graft, .prune, .dontWant, nil: .other
        }
    }

    /// The topic number of a Publish, so that an Unsubscribe drops the topic's queued messages, which the peer could no
    /// longer interpret.
    public var stream: UInt64? { if case .publish(let topic, _) = self { topic } else { nil } }

    public var endedStreams: [UInt64] { if case .unsubscribe(let topics) = self { topics } else { [] } }
}

extension TopicsMessage {
    public func encode(into writer: inout RLPWriter) {
        switch self {
        case .subscribe(let topics): writer.write(list: topics)
        case .unsubscribe(let numbers), .graft(let numbers):
            writer.list { list in
                for number in numbers { list.write(number) }
            }
        case .prune(let topic, let prune):
            writer.list { list in
                list.write(topic)
                prune.encodeFields(to: &list)
            }
        case .have(let topic, let ids):
            writer.list { list in
                list.write(topic)
                list.write(list: ids)
            }
        case .want(let ids), .dontWant(let ids): writer.write(list: ids)
        case .publish(let topic, let bytes):
            writer.list { list in
                list.write(topic)
                list.write(bytes)
            }
        }
    }

    /// Counts are checked before anything is decoded.
    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard let messageID = TopicsMessageID(rawValue: id) else { throw .unknownMessageID(id) }
        do {
            var reader = RLPReader(ignoringPadding: payload)
            self = try Self.read(messageID, &reader)
        } catch {
            throw WireError(error)
        }
    }

    private static func read(_ id: TopicsMessageID, _ reader: inout RLPReader) throws(RLPError) -> Self {
        switch id {
        case .subscribe: return .subscribe(try reader.readList(limit: Topic.maxCount))
        case .unsubscribe: return .unsubscribe(try readNumbers(&reader))
        case .graft: return .graft(try readNumbers(&reader))
        case .want: return .want(try reader.readList(limit: TopicLimits.maxIDs))
        case .dontWant: return .dontWant(try reader.readList(limit: TopicLimits.maxIDs))
        case .prune, .have, .publish:
            var list = try reader.readList()
            let message = try readNumbered(id, try list.read(UInt64.self), &list)
            try list.expectEnd()
            return message
        }
    }

    private static func readNumbers(_ reader: inout RLPReader) throws(RLPError) -> [UInt64] {
        try reader.readList(limit: Topic.maxCount) { (list) throws(RLPError) in try list.read(UInt64.self) }
    }

    /// Reads a message that begins with the number of a topic.
    private static func readNumbered(
        _ id: TopicsMessageID, _ topic: UInt64, _ list: inout RLPReader
    ) throws(RLPError) -> Self {
        switch id {
        case .prune: .prune(topic: topic, try MeshPrune(fieldsFrom: &list))
        case .have: .have(topic: topic, try list.readList(limit: TopicLimits.maxIDs))
        default: .publish(topic: topic, try list.readBytes())
        }
    }
}
