public import StarlingPrimitives

/// The name of a topic: at most 64 bytes, agreed on by all nodes that use it.
///
/// Begin it with the capability's name, as in `toy/votes`: the capability that subscribes first owns the topic at a
/// node.
public struct Topic: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The maximum length of a name, in bytes.
    public static let maxBytes = 64
    /// The maximum number of topics of a node, and of a peer.
    public static let maxCount = 64

    /// The name as UTF-8.
    public let bytes: [UInt8]

    /// The nodes whose large messages this node forwards in pieces, before it has validated them. Topics with the same
    /// name are equal, whatever their publishers.
    public private(set) var publishers: Set<NodeID> = []

    /// The capability that a peer must offer, in any version, to take part in the topic; nil admits every peer.
    package var scope: String?
    /// Whether the topic is a typed topic, which a `MessageProtocol` owns. Its owner is notified of the `TopicFlow`
    /// after each publication, and may call `forwardUnvalidated`.
    package var isTyped: Bool = false

    package func admits(_ peer: Peer) -> Bool {
        guard let scope else { return true }
        return peer.traits.offered.contains { $0.name.utf8.elementsEqual(scope.utf8) }
    }

    /// Creates a topic from a name of at most 64 bytes of UTF-8.
    public init(_ name: String) {
        bytes = Array(name.utf8)
        precondition(!bytes.isEmpty && bytes.count <= Self.maxBytes, "a topic's name has 1 to 64 bytes")
    }

    /// Creates a topic whose trusted publishers send large messages over `st.piece/1` (docs/specs/pieces-1.md).
    ///
    /// Their messages of 256 KiB or more are forwarded piece by piece, and may have up to 4 MiB. Subscribers that lack
    /// `st.piece/1`, or don't list the publisher, receive only messages of up to 1 MiB. The publishers of the value passed
    /// to `subscribe` apply. Each of them can make this node relay 4 MiB per second without validation.
    public init(_ name: String, publishers: Set<NodeID>) {
        self.init(name)
        self.publishers = publishers
    }

    /// Creates a topic from the bytes that a peer has sent; nil if they are empty or too long.
    public init?(bytes: some Collection<UInt8>) {
        guard !bytes.isEmpty, bytes.count <= Self.maxBytes else { return nil }
        self.bytes = Array(bytes)
    }

    public static func == (left: Self, right: Self) -> Bool { left.bytes == right.bytes }

    public func hash(into hasher: inout Hasher) { hasher.combine(bytes) }

    public static func < (left: Self, right: Self) -> Bool { left.bytes.lexicographicallyPrecedes(right.bytes) }

    public var description: String { String(decoding: bytes, as: UTF8.self) }
}
