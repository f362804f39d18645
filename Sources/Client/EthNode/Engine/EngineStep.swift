package import StarlingBlocks
package import StarlingEngines
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// The next effect of an Engine API call, with a continuation that takes its result. The RPC server and the simulator perform it.
package indirect enum EngineStep: Sendable {
    package typealias ReadError = StorageError

    case useMemory(@Sendable (inout PayloadMemory) -> EngineStep)
    /// Reads the database, off the home loop.
    case read(@Sendable (ChainStore) throws(ReadError) -> EngineStep)
    /// Reads `EthNode.invalidChains`.
    case readInvalidChains(@Sendable ([InvalidChain], inout PayloadMemory) -> EngineStep)
    /// The response is nil if the node is stopping.
    case request(ChainRequest, @Sendable (ChainResponse?) -> EngineStep)
    /// Starts syncing towards a block, and ends the call with `SYNCING`.
    case follow(Hash32, [HandedBlock])
    /// Ends the call. `head` is set if a payload can be built on the chosen block.
    case respond(PayloadStatus, head: Header? = nil)
    /// Ends the call with error -38002.
    case invalidForkchoice(String)
    case internalError(String)

    package static let stopping: EngineStep = .internalError("the node is stopping")
}
