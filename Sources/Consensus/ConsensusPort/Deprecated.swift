public import DevP2P

extension ConsensusDriver {
    /// Tells the operator that the response is lost.
    @available(
        *, deprecated,
        message:
            "write 'mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>)'"
    )
    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        chain.reportMissing("chainResponded", after: "the chain has answered a request")
    }
}
