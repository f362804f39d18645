import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingPrimitives
import StarlingStorage
import StarlingSync

// Exchanges notifications and requests with the consensus engine.
extension EthNode {
    /// Updates the engine's view of the chain, and queues its requests.
    ///
    /// - Returns: whether there were changes or requests.
    mutating func drainConsensus() -> Bool {
        signing.update(&chain, sync.downloads.blocks, &node)
        let hasChanged = node.updateConsensusView(
            to: chain.tip, isSyncing: isSyncing, signing: signing, transactions.pool)
        let (requests, queries) = node.takeConsensusRequests()
        for request in requests { handle(request, from: .engine) }
        for query in queries { query.perform(transactions.pool, chain.slowTransactions, &signing, &node) }
        return hasChanged || !requests.isEmpty || !queries.isEmpty
    }

    mutating func handle(_ request: ChainRequest, from requester: ChainQueue.Requester) {
        if case .reportFailure(let why) = request {
            if case .external(let receiver) = requester { node.reply(nil, to: receiver) }
            return node.emit(.sealingFailed(why))
        }
        if let refusal = signing.refusal(of: request, chain) { return respond(refusal, to: requester) }
        guard chain.enqueue(request, from: requester) else {
            if let refusal = request.refusal { respond(refusal, to: requester) }
            return
        }
    }

    /// Completes a request. If it has changed the head, `headMoved` has already been called.
    mutating func requestCompleted(
        _ response: ChainResponse, for requester: ChainQueue.Requester, _ result: ChainJobResult
    ) {
        switch response {
        case .committed(let block, nil):
            if let head = result.outcome.imported.last, result.outcome.knownCount == 0 { committed(block, head) }
        case .notBuilt(.nothingToSeal, _): break
        // The node fetches a missing parent, and the stall diagnosis reports one that doesn't arrive.
        case .notBuilt where response.missingBlock != nil, .committed where response.missingBlock != nil: break
        case .notBuilt(let error, _): node.emit(.sealingFailed("\(error)"))
        case .committed(_, let error?): node.emit(.sealingFailed("\(error)"))
        case .inserted(let block, _, let error?):
            node.emit(.blockRejected(number: block.number, hash: block.hash, why: "\(error)"))
        case .headSet(_, nil), .headChosen(nil): headSet(by: requester)
        case .headSet(_, let error?), .headChosen(let error?):
            if let why = error.lastingRefusal { node.emit(.trustFailed(why)) }
        case .built(let built, _): if let why = built.hindrance { node.emit(.sealingFailed("\(why)")) }
        case .judged, .inserted, .declared: break
        }
        respond(response, to: requester)
    }

    /// Abandons the current sync target if an external request has set the head.
    private mutating func headSet(by requester: ChainQueue.Requester) {
        guard configuration.trust != nil, case .external = requester else { return }
        transactions.headConfirmed(&node)
        sync.downloads.stopTrusting()
        sync.trustedImport.stop(hasCancelled: chain.cancelTrusted())
    }

    /// Reports and relays a block that the consensus engine has committed. After a BFT round every validator has the
    /// block, so only its proposer publishes it as its own.
    private mutating func committed(_ block: Block, _ head: ChainHead) {
        let isOwn = (try? node.rules.author(of: block.header)) == configuration.consensus.producer
        node.emit(.blockArrived(hash: head.hash, number: head.number, at: node.now, sealedHere: isOwn))
        if isOwn {
            node.emit(.sealed(head, transactions: block.transactions.count, inTurn: node.rules.isInTurn(head.header)))
        }
        publish(block, head, isOwn: isOwn)
    }

    private mutating func respond(_ response: ChainResponse, to requester: ChainQueue.Requester) {
        switch requester {
        case .engine:
            if let hash = response.missingBlock { node.withBranches { $0.fetch(hash, replies: false, &$1) } }
            node.notifyConsensus(.responded(response), transactions.pool)
        case .external(let receiver): node.reply(response, to: receiver)
        }
    }
}

extension ChainRequest {
    /// Returns the error response that keeps the engine from signing; nil if the request doesn't lead to a signature.
    func refusalToSign(_ error: ExecutionError) -> ChainResponse? {
        switch self {
        case .build(let draft): .notBuilt(.execution(error), draft)
        case .judge(let block):
            .judged(block, ImportError(number: block.number, hash: block.hash, reason: .execution(error)))
        case .commit, .insert, .setHead, .chooseHead, .declare, .reportFailure: nil
        }
    }

    /// The error response for a full queue; nil for a request that has no response.
    fileprivate var refusal: ChainResponse? {
        func error(_ hash: Hash32, _ number: UInt64 = 0) -> ImportError {
            ImportError(number: number, hash: hash, reason: .queueFull)
        }
        return switch self {
        case .build(let draft): .notBuilt(.queueFull, draft)
        case .judge(let block): .judged(block, error(block.hash, block.number))
        case .commit(let block): .committed(block, error(block.hash, block.number))
        case .insert(let handed):
            .inserted(handed.block, isVerified: false, error(handed.block.hash, handed.block.number))
        case .setHead(let hash): .headSet(hash, error(hash))
        case .chooseHead: .headChosen(error(.zero))
        case .declare(let finality, let hash): .declared(finality, hash, error(hash))
        case .reportFailure: nil
        }
    }
}
