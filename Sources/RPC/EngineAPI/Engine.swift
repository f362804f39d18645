import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
package import StarlingEthRPC
import StarlingEthRuntime
package import StarlingJSONRPC
import StarlingKeyValue
import StarlingPlugins
import StarlingPrimitives
import StarlingRLP

/// Serves a consensus client: performs the steps of `EngineProcedures` on a running node, and starts building payloads.
package actor Engine {
    package nonisolated let secret: EngineSecret
    private let node: RunningNode
    private let procedures: EngineProcedures
    private var memory: PayloadMemory = .init()
    let payloads: PayloadBuilder

    package init(_ node: RunningNode, secret: EngineSecret) {
        self.node = node
        self.secret = secret
        procedures = EngineProcedures(executor: node.profile.executor)
        payloads = PayloadBuilder(node)
        node.clients.noteForkchoice()
    }

    /// Handles `engine_newPayload`.
    func add(_ handed: HandedBlock, _ context: RPCContext) async throws(RPCError) -> PayloadStatus {
        try await perform(procedures.newPayload(handed), context).status
    }

    /// Handles `engine_forkchoiceUpdated`.
    func choose(
        _ state: ForkchoiceState, _ attributes: Result<PayloadAttributes, RPCError>?, version: Int,
        _ context: RPCContext
    ) async throws(RPCError) -> JSON {
        if !state.head.isZero { node.clients.noteForkchoice() }
        let (status, head) = try await perform(procedures.forkchoiceUpdated(state), context)
        var id: [UInt8]?
        if let head, let attributes { id = try await prepare(attributes.get(), on: head, state.head, version: version) }
        return ["payloadStatus": status.json, "payloadId": .optional(id) { .data($0) }]
    }

    private func perform(_ first: EngineStep, _ context: RPCContext) async throws(RPCError) -> (
        status: PayloadStatus, head: Header?
    ) {
        var step = first
        while true {
            switch step {
            case .useMemory(let next): step = next(&memory)
            case .read(let next):
                step = try await context.read { (chain) throws(RPCError) in
                    try chain.load { () throws(StorageError) in try next(chain.store) }
                }
            case .readInvalidChains(let next):
                step = next((try? await node.service.chain { $0.invalidChains }) ?? [], &memory)
            case .request(let request, let next): step = next(try? await node.service.request(request))
            case .follow(let hash, let payloads):
                step = (try? await node.service.follow(hash, payloads)) == nil ? .stopping : .respond(.syncing)
            case .respond(let status, let head): return (status, head)
            case .invalidForkchoice(let why): throw .invalidForkchoiceState(why)
            case .internalError(let why): throw .internalError(why)
            }
        }
    }

    // MARK: engine_getPayload

    /// Starts building the next block.
    ///
    /// - Returns: the payload id. Its first byte is the version of engine_forkchoiceUpdated, as in go-ethereum.
    private func prepare(
        _ attributes: PayloadAttributes, on head: Header, _ hash: Hash32, version: Int
    ) async throws(RPCError) -> [UInt8] {
        guard attributes.timestamp > head.timestamp else {
            throw .invalidPayloadAttributes("the timestamp isn't after the head's")
        }
        let draft = BlockDraft(attributes, on: hash)
        var writer = RLPWriter()
        writer.list { list in
            list.write(hash)
            list.write(attributes.timestamp)
            list.write(attributes.prevRandao)
            list.write(attributes.feeRecipient)
            list.write(list: draft.withdrawals)
            list.write(draft.parentBeaconBlockRoot)
            list.write(draft.slotNumber)
            if let target = attributes.targetGasLimit { list.write(target) }
        }
        let id = [UInt8(version)] + SHA256.hash(writer.bytes).bytes[1..<8]
        await payloads.begin(id, draft, targetGasLimit: attributes.targetGasLimit)
        return id
    }
}
