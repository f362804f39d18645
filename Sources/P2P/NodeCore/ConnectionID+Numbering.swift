public import DevP2P

// The node numbers the connections that it dials, and the driver those that it accepts. The ranges are separate, so
// neither has to ask the other.
extension ConnectionID {
    /// Creates the id of the n-th connection that the node dials.
    public init(dialed n: UInt64) { self.init(rawValue: 2 &* n) }

    /// Creates the id of the n-th connection that the driver accepts.
    public init(accepted n: UInt64) { self.init(rawValue: 2 &* n &+ 1) }

    /// Whether the driver has accepted the connection; false if the node has dialed it.
    public var isAccepted: Bool { rawValue & 1 == 1 }
}
