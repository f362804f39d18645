public import Chain
public import ConsensusPort
public import DevP2P

// Names from earlier releases.

extension QBFT {
    /// The former name of `handleRPC(_:_:)`.
    @available(*, deprecated, renamed: "handleRPC(_:_:)")
    public mutating func called(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) { handleRPC(call, &node) }

    /// The former name of `validate(genesis:)`.
    @available(*, deprecated, renamed: "validate(genesis:)")
    public static func obstacle(in genesis: Genesis) -> String? { validate(genesis: genesis) }
}
