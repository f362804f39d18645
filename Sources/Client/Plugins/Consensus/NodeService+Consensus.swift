public import StarlingEngines
import StarlingEthNode
public import StarlingPrimitives
public import StarlingRuntime

// The equivalent of `ChainPort` for a consensus engine outside the node's event loop, for example in another process.
extension NodeService {
    /// Asks the node to build, validate (`judge`) or commit a block, to set the head, or to declare finality.
    ///
    /// Requests are performed one at a time, between imports. The event `EthNodeEvent.newHead` reports changes of
    /// the head.
    ///
    /// - Returns: the response, with the error if the request has failed; nil if the node stops before the request is
    ///   performed.
    /// - Throws: `notRunning`; `noSuchCapability` if the node has no chain.
    public func request(_ request: ChainRequest) async throws(NodeServiceError) -> ChainResponse? {
        try await ask(EthNode.name) { ChainCommand.request(request, $0) }
    }

    /// Calls one of the methods that the consensus offers to the operator (`ConsensusDriver.methods`).
    ///
    /// - Parameter arguments: one for each of the method's parameters; null for omitted ones.
    /// - Throws: `notRunning`; `noSuchCapability` if the node has no chain.
    public func call(
        _ method: ConsensusMethod, _ arguments: [ConsensusValue]
    ) async throws(NodeServiceError) -> Result<ConsensusValue, ConsensusCallError> {
        try await ask(EthNode.name) { ChainCommand.call(ConsensusCall(method.name, arguments, $0)) }
    }

    /// Syncs towards a block that isn't in the store: downloads its chain's headers, and then the blocks. This has no
    /// effect on a chain whose consensus rules the node verifies itself.
    ///
    /// - Parameter blocks: the block and those of its ancestors that the caller has, ascending; 32 at most.
    /// - Throws: as `request`.
    public func follow(_ hash: Hash32, _ blocks: [HandedBlock]) async throws(NodeServiceError) {
        try await ask(EthNode.name) { ChainCommand.follow(hash, blocks, $0) }
    }
}
