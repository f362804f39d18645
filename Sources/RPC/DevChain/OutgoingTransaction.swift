import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRPC
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

/// A transaction that the node completes and signs for a test account, or sends for an impersonated account.
struct OutgoingTransaction {
    /// The default priority fee in wei, which is also the default gas price before London.
    private static let defaultTip: UInt256 = 1_000_000_000

    private var request: CallRequest
    private let context: RPCContext
    /// Nil for an impersonated sender.
    private let key: PrivateKey?

    init(_ request: CallRequest, _ context: RPCContext) async throws(RPCError) {
        try request.checkChain(context.node.profile.config)
        guard let sender = request.from ?? context.node.profile.accounts?.addresses.first else {
            throw .failed("unknown account")
        }
        (self.request, self.context) = (request, context)
        self.request.from = sender
        let isImpersonated: Bool = await context.developmentChain?.impersonation.includes(sender) ?? false
        key = isImpersonated ? nil : try context.key(of: sender)
    }

    /// Signs and submits the transaction. Concurrent calls for one sender get consecutive nonces.
    func send() async throws(RPCError) -> Hash32 {
        guard request.blobHashes == nil else {
            throw .failed("blobVersionedHashes: blobs need eth_sendRawTransaction")
        }
        let locks: SenderLocks = context.node.profile.senderLocks
        await locks.lock(request.sender)
        let result: Result<Hash32, RPCError>
        do throws(RPCError) { result = .success(try await sendWhileLocked()) } catch { result = .failure(error) }
        await locks.unlock(request.sender)
        return try result.get()
    }

    private func sendWhileLocked() async throws(RPCError) -> Hash32 {
        guard !Task.isCancelled else { throw .stopping }
        let transaction: PooledTransaction = PooledTransaction(try await signed())
        let node: any NodeAccess = context.node
        let impersonated: Address? = key == nil ? request.sender : nil
        // Even if the client disconnects, the lock must be held until the pool has decided on this nonce.
        return try await context.decide { () async throws(RPCError) in
            guard let impersonated, let chain = node.development else { return try await node.submit(transaction) }
            return try await chain.submit(transaction, from: impersonated)
        }
    }

    /// Fills in the missing fields, and signs the transaction.
    ///
    /// - Throws: for a field that the transaction can't have; the failure of the gas estimation if the request has no
    ///   gas limit.
    func signed() async throws(RPCError) -> Transaction {
        let (config, sender): (ChainConfig, Address) = (context.node.profile.config, request.sender)
        // The pool is read before the state. In the other order, a block between the reads would hide its transactions
        // from both.
        let pooled = request.nonce == nil ? try await context.pooledNonce(of: sender) ?? 0 : 0
        let (mined, head): (UInt64, Header) = try await context.read { (chain) throws(RPCError) in
            (try chain.account(sender, at: .latest).nonce, try chain.head().header)
        }
        let next: BlockOverrides? = await context.node.development?.nextBlock
        let fork: Fork = config.fork(after: head)
        let (validated, type): (CallRequest, TransactionType) = try request.validated(at: fork)
        var filled: CallRequest = try validated.withFees(
            of: type, baseFee: fork >= .london ? next?.baseFee ?? config.baseFee(after: head) : nil,
            blobBaseFee: BlobGas.price(of: head, config: config), tip: Self.defaultTip)
        let minGasPrice: UInt256 = await context.node.development?.minGasPrice ?? .zero
        if request.gasPrice == nil { filled.gasPrice = filled.gasPrice.map { max($0, minGasPrice) } }
        let gas: UInt64 = if let given = filled.gas { given } else { try await estimateGas(filled) }
        switch filled.fields(chainID: config.chainID, nonce: filled.nonce ?? max(mined, pooled), gasLimit: gas) {
        case .typed(let fields):
            guard let key else { return fields.unsigned(from: sender) }
            return fields.signed(by: key)
        case .legacy(let fields):
            let chainID: UInt64? = fork >= .spuriousDragon ? config.chainID : nil
            guard let key else { return fields.unsigned(from: sender, chainID: chainID) }
            return fields.signed(by: key, chainID: chainID)
        }
    }

    private func estimateGas(_ request: CallRequest) async throws(RPCError) -> UInt64 {
        let block: CallBlock = try await context.blockForEstimate(nil)
        return try await context.compute(request.to) { (chain, limits) throws(RPCError) in
            try CallSite(in: block, for: request, chain, limits).estimateGas(
                of: request, console: context.node.development)
        }
    }
}
