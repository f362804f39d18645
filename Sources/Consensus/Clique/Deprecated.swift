public import ConsensusPort
public import DevP2P

// Names from earlier releases.

extension Clique {
    /// The former name of `handleRPC(_:_:)`.
    @available(*, deprecated, renamed: "handleRPC(_:_:)")
    public mutating func called(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) { handleRPC(call, &node) }
}
