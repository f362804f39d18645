public import StarlingDevP2P

// The node assigns even IDs to dialed connections, and the driver odd IDs to accepted ones, so they need not
// coordinate.
extension ConnectionID {
    /// Creates the id of the n-th connection that the node dials.
    public init(dialed n: UInt64) { self.init(rawValue: 2 &* n) }

    /// Creates the id of the n-th connection that the driver accepts.
    public init(accepted n: UInt64) { self.init(rawValue: 2 &* n &+ 1) }

    /// Whether the driver has accepted the connection; false if the node has dialed it.
    public var isAccepted: Bool { rawValue & 1 == 1 }
}
