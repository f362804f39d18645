/// The id of one connection. The node assigns it and never reuses it while it runs.
public struct ConnectionID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The number of the connection, counted from the start of the node.
    public let rawValue: UInt64

    /// Wraps a connection number. Use it in tests and custom drivers; a running node assigns its own ids.
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    public var description: String { "#\(rawValue)" }
}

// The high bits of an accepted connection's id record its transport, so that inputs and recordings need no extra field:
// bit 63 marks a relayed connection, bit 62 a browser tab, and bit 61 any transport other than TCP.
extension ConnectionID {
    /// Whether the peer is a browser tab.
    package var isBrowser: Bool { rawValue & 1 << 62 != 0 }

    /// Whether the connection was accepted on another transport than TCP.
    package var isNonTCP: Bool { rawValue & 1 << 61 != 0 }

    /// Returns the id, marked as accepted on another transport than TCP.
    package func markedNonTCP(isBrowser: Bool) -> ConnectionID {
        ConnectionID(rawValue: rawValue | 1 << 61 | (isBrowser ? 1 << 62 : 0))
    }
}
