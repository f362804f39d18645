public import Consensus
import DevP2P
import EthNode
public import NodeNIO
public import Primitives

// The `ChainPort` for a consensus outside the node's home loop, for instance in another process.
extension NodeService {
    /// Requests a change of the chain: to build, judge or commit a block, to set the head, or to declare finality.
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
    /// - Parameter arguments: as many as the method has parameters; null for those that are left out.
    /// - Throws: `notRunning`; `noSuchCapability` if the node has no chain.
    public func call(
        _ method: ConsensusMethod, _ arguments: [ConsensusValue]
    ) async throws(NodeServiceError) -> Result<ConsensusValue, ConsensusCallError> {
        try await ask(EthNode.name) { ChainCommand.call(ConsensusCall(method.name, arguments, $0)) }
    }

    /// Follows the chain that leads to a block which isn't in the store: its headers are searched for, then its blocks are
    /// downloaded. This has no effect on a chain whose blocks the node checks itself.
    ///
    /// - Parameter blocks: the block and its ancestors, ascending, as far as the caller has them; 32 at most.
    /// - Throws: as `request`.
    public func follow(_ hash: Hash32, _ blocks: [HandedBlock]) async throws(NodeServiceError) {
        try await ask(EthNode.name) { ChainCommand.follow(hash, blocks, $0) }
    }
}
