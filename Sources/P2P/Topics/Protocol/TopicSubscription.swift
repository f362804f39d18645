public import DevP2P
public import RLP

/// A topic of a peer, with the number that the peer's messages use for it: `[number, name]`.
public struct TopicSubscription: Hashable, Sendable {
    /// The number, below `Topic.maxCount`.
    public var number: UInt64
    /// The name of the topic.
    public var topic: Topic

    public init(number: UInt64, topic: Topic) {
        self.number = number
        self.topic = topic
    }
}

extension TopicSubscription: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(number)
            list.write(topic.bytes)
        }
    }

    /// - Throws: also for a name that is empty or longer than `Topic.maxBytes`.
    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        number = try list.read()
        guard let topic = Topic(bytes: try list.readBytes(limit: Topic.maxBytes)) else { throw .invalidValue }
        self.topic = topic
        try list.expectEnd()
    }
}
