public import DevP2P

extension ConsensusDriver {
    /// Reports to the operator that the response has no handler.
    @available(
        *, deprecated,
        message:
            "write 'mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>)'"
    )
    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        chain.reportMissing("chainResponded", after: "the chain has answered a request")
    }
}
