import Chain
import Consensus
import EthCrypto
import EthNode
import EthService
import Execution
import KeyValue
import Primitives
import RLP
package import StarlingEthRPC
import StarlingJSONRPC
import Storage

/// Carries out what a consensus client decides (Engine API, execution-apis, src/engine).
///
///     newPayload         a block with a known parent is stored, and executed if the node can; others wait here
///     forkchoiceUpdated  a stored block becomes the head; the chain of another one is searched for and downloaded
///     getPayload         the best block that could be built until now (`PayloadBuilder`)
///
/// A payload is `VALID` only if this node has executed it. While the state is behind the chain, the answer is `SYNCING`, and the consensus
/// client stays in optimistic mode.
package actor Engine {
    package nonisolated let secret: EngineSecret
    private let node: RunningNode
    private var waiting = WaitingPayloads()
    private var invalid = InvalidPayloads()
    let payloads: PayloadBuilder

    package init(_ node: RunningNode, secret: EngineSecret) {
        self.node = node
        self.secret = secret
        payloads = PayloadBuilder(node)
        node.clients.noteForkchoice()
    }

    /// Whether this node executes blocks. Then every block in its store is valid, unless its state is behind.
    private nonisolated var isExecuting: Bool { node.profile.executor != nil }

    // MARK: engine_newPayload

    func add(_ handed: HandedBlock, _ context: RPCContext) async throws(RPCError) -> PayloadStatus {
        let block = handed.block
        let parentHash = block.header.parentHash
        if let status = invalid.status(of: block.hash, parent: parentHash) { return status }
        let place = try await context.read { (chain) throws(RPCError) in try Place(block, chain) }
        if place.isExecuted { return .valid(block.hash) }
        guard !place.isStored else { return place.unverified }
        guard let parent = place.parent else {
            waiting.add(handed)
            return await invalidAncestor(of: block.hash) ?? .syncing
        }
        // The latest valid ancestor of a block after the merge isn't one of proof of work.
        let latestValid = place.isParentExecuted ? parent.difficulty.isZero ? parentHash : .zero : nil
        let response = try await request(.insert(handed))
        guard case .inserted(_, let isVerified, let error) = response else { throw Self.isStopping }
        guard let error else { return isVerified ? .valid(block.hash) : place.unverified }
        guard isInvalid(error) else { return place.unverified }
        let status = PayloadStatus.invalid("\(error)", latestValid: latestValid)
        invalid.add(block.hash, status)
        return status
    }

    /// Returns INVALID if a block that isn't stored is known to descend from an invalid one, which may have come from a peer.
    private func invalidAncestor(of hash: Hash32) async -> PayloadStatus? {
        for chain in (try? await node.service.chain { $0.invalidChains }) ?? [] where isInvalid(chain.error) {
            let status: PayloadStatus = .invalid("\(chain.error)", latestValid: chain.latestValid)
            for hash in [chain.error.hash, chain.tip] { invalid.add(hash, status) }
        }
        // Each payload inherits the status of its parent.
        for handed in waiting.path(to: hash) {
            if let status = invalid.status(of: handed.block.hash, parent: handed.block.header.parentHash) {
                invalid.add(hash, status)
                return status
            }
        }
        return invalid.status(of: hash)
    }

    /// Whether an error shows that the block is invalid, and isn't this node's own.
    private func isInvalid(_ error: ImportError) -> Bool {
        switch (error.reason, error.cause) {
        // A program outside the node may be wrong about contracts.
        case (.execution(.systemContract), _): node.profile.executor is EVMExecutor
        case (_, .sender): true
        case (_, .clock), (_, .local): false
        }
    }

    /// Where a payload belongs in the chain.
    private struct Place {
        /// Whether its body is stored too.
        let isStored: Bool
        let isExecuted: Bool
        let isParentExecuted: Bool
        let parent: Header?
        private let extendsChain: Bool

        /// The status if the block isn't executed.
        var unverified: PayloadStatus { extendsChain ? .syncing : .accepted }

        init(_ block: Block, _ chain: ChainReader) throws(RPCError) {
            let parentHash = block.header.parentHash
            let isKnown: Bool = try chain.load { () throws(StorageError) in try chain.store.contains(block.hash) }
            isStored = try chain.load { () throws(StorageError) in
                isKnown ? try chain.store.hasRecord(in: .bodies, number: block.number, hash: block.hash) : false
            }
            isExecuted = isKnown ? try chain.hasExecuted(block.hash) : false
            parent = try chain.load { () throws(StorageError) in try chain.store.header(parentHash) }
            isParentExecuted = parent == nil ? false : try chain.hasExecuted(parentHash)
            extendsChain = try chain.load { () throws(StorageError) in try chain.store.isCanonical(parentHash) }
        }
    }

    // MARK: engine_forkchoiceUpdated

    func choose(
        _ state: ForkchoiceState, _ attributes: Result<PayloadAttributes, RPCError>?, version: Int,
        _ context: RPCContext
    ) async throws(RPCError) -> JSON {
        guard !state.head.isZero else { return Self.response(.invalid("the head is zero")) }
        node.clients.noteForkchoice()
        let head = try await context.read { (chain) throws(RPCError) in
            try chain.load { () throws(StorageError) in try chain.store.header(state.head) }
        }
        guard let head else {
            if let status = await invalidAncestor(of: state.head) { return Self.response(status) }
            do {
                try await node.service.follow(state.head, waiting.path(to: state.head))
            } catch {
                throw Self.isStopping
            }
            return Self.response(.syncing)
        }
        // Before anything changes, because a rejected call must have no effect.
        try await context.read { [isExecuting] (chain) throws(RPCError) in
            try state.check(head, chain, knowsAllAncestors: isExecuting)
        }
        guard case .headSet(_, let error) = try await request(.setHead(state.head)) else { throw Self.isStopping }
        if let error {
            switch error.reason {
            // The specification allows ignoring an ancestor of the head: here one that is finalized, or whose state or body is pruned.
            case .finalized, .execution(.stateNotKept):
                guard try await isCanonical(state.head, context) else {
                    throw .invalidForkchoiceState(error.reorgRefusal ?? "\(error)")
                }
            default: throw .internalError("\(error)")
            }
            return Self.response(try await hasExecuted(state.head, context) ? .valid(state.head) : .syncing)
        }
        try await declare(.finalized, state.finalized)
        try await declare(.safe, state.safe)
        guard try await hasExecuted(state.head, context) else { return Self.response(.syncing) }
        guard let attributes else { return Self.response(.valid(state.head)) }
        let id = try await prepare(attributes.get(), on: head, state.head, version: version)
        return Self.response(.valid(state.head), payloadID: id)
    }

    private static func response(_ status: PayloadStatus, payloadID: [UInt8]? = nil) -> JSON {
        ["payloadStatus": status.json, "payloadId": .optional(payloadID) { .data($0) }]
    }

    private func hasExecuted(_ hash: Hash32, _ context: RPCContext) async throws(RPCError) -> Bool {
        try await context.read { (chain) throws(RPCError) in try chain.hasExecuted(hash) }
    }

    private func isCanonical(_ hash: Hash32, _ context: RPCContext) async throws(RPCError) -> Bool {
        try await context.read { (chain) throws(RPCError) in
            try chain.load { () throws(StorageError) in try chain.store.isCanonical(hash) }
        }
    }

    private func declare(_ finality: Finality, _ hash: Hash32) async throws(RPCError) {
        guard !hash.isZero else { return }
        guard case .declared(_, _, let error) = try await request(.declare(finality, hash)) else {
            throw Self.isStopping
        }
        if let error, case .storage = error.reason { throw .internalError("\(error)") }
    }

    // MARK: engine_getPayload

    /// Begins to build the next block.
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

    private func request(_ request: ChainRequest) async throws(RPCError) -> ChainResponse {
        guard let response = try? await node.service.request(request) else { throw Self.isStopping }
        return response
    }

    private static let isStopping = RPCError.internalError("the node is stopping")
}
