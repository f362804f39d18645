/// The id of one TCP connection. The node assigns it and never reuses it while it runs.
public struct ConnectionID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The number of the connection, counted from the start of the node.
    public let rawValue: UInt64

    /// Wraps a connection number. Use it in tests and custom drivers; a running node assigns its own ids.
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    public var description: String { "#\(rawValue)" }
}
