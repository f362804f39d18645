import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingExecution
package import StarlingJSONRPC
import StarlingRLP
import StarlingStorage

extension RPCMethod {
    /// The `testing` namespace, which tools use to generate test fixtures.
    package static let testing: [RPCMethod] = [
        RPCMethod(
            "testing_buildBlockV1", ["parent", "attributes", "transactions?", "extraData?"],
            "Builds a block on the newest one, of exactly these transactions, or of those in the pool if they are null. The chain "
                + "stays as it is.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            let parent = try arguments.hash(0)
            let attributes = try arguments.value(1) { (json) throws(ArgumentError) in try PayloadAttributes(json) }
            let wanted: [Transaction]? = try await context.read(.scan) { (_) throws(RPCError) in
                try arguments.optional(2) { (json) throws(ArgumentError) in
                    try json.list { (json) throws(ArgumentError) in try Transaction(json) }
                }
            }
            var draft = BlockDraft(attributes, on: parent)
            draft.extraData = try arguments.optional(3) { (json) throws(ArgumentError) in try json.bytes() } ?? []
            let transactions = if let wanted { wanted } else { await context.node.candidates() }
            let (final, executor) = (draft, context.node.profile.executor)
            return try await context.readCancellably(.scan) { (chain, isOver) throws(RPCError) in
                let head = try chain.head()
                guard head.hash == parent else { throw .failed("parentHash is not current head") }
                let payload = try BuiltPayload(
                    final, on: head, transactions, isExact: wanted != nil, targetGasLimit: attributes.targetGasLimit,
                    chain, executor, isCancelled: isOver)
                return .payload(payload, version: 4)
            }
        }
    ]
}

extension Transaction {
    fileprivate init(_ json: JSON) throws(ArgumentError) {
        let bytes = try json.bytes()
        do throws(RLPError) { try self.init(encoded: bytes) } catch { throw ArgumentError("rlp: \(error)") }
    }
}

extension BuiltPayload {
    /// Builds a block for a test, without the blobs of its transactions.
    ///
    /// - Parameter isExact: whether it is an error if a transaction can't be included.
    fileprivate init(
        _ draft: BlockDraft, on parent: ChainHead, _ transactions: [Transaction], isExact: Bool,
        targetGasLimit: UInt64?,
        _ chain: ChainReader, _ executor: (any BlockExecutor)?, isCancelled: @escaping @Sendable () -> Bool
    ) throws(RPCError) {
        guard let executor else { throw .failed("\(ExecutionError.notExecuting)") }
        var builder = BlockBuilder(chain: chain.store, config: chain.config, executor: executor)
        if let targetGasLimit { builder.targetGasLimit = targetGasLimit }
        builder.takesBlobs = isExact
        // No slot is waiting for this block, and the call's own time limit still applies.
        if isExact { builder.transactionTime = .seconds(60) }
        builder.isCancelled = isCancelled
        let fork = chain.config.fork(number: parent.number + 1, time: draft.timestamp)
        let built: BuiltBlock
        do {
            var recovered: [RecoveredTransaction] = []
            for transaction in transactions where !isCancelled() {
                recovered.append(try RecoveredTransaction(recovering: transaction, at: fork))
            }
            built = try builder.build(on: parent, transactions: recovered, draft: draft)
        } catch {
            throw .failed("\(error)")
        }
        if isExact, built.block.transactions.count < transactions.count {
            throw .failed(built.skipped.first.map { "\($0.error)" } ?? "the block is full before the last transaction")
        }
        self.init(built, sidecars: [])
    }
}
