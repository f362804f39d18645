import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingSansIO
import StarlingStorage
import StarlingSync

// Connects the gate to the other components of `EthNode`.
extension SigningGate {
    init(_ chain: EthConfiguration, _ node: NodeConfiguration?, _ store: ChainStore, head: ChainHead, now: Instant)
        throws(StorageError)
    {
        let producer = node == nil ? nil : chain.producer
        let stored = producer == nil ? nil : try SigningRecord.read(from: store.store)
        self.init(
            stored.flatMap { $0.owner ?? producer == producer ? $0 : nil }, producer == nil ? nil : node,
            isFinalAtOnce: chain.rules.isFinalAtOnce, head: head.number, now: now)
        // The node may have imported its head while it ran without the key.
        inspect(head.header, now: now, unixTime: head.timestamp) { needsProof in
            producer.map { chain.rules.isSigned(head.header, by: $0, needsProof: needsProof) } ?? false
        }
    }

    var metric: NamedMetric {
        .gauge(
            "consensus_signing_suspended", "1 while a validator may not sign; /health says why.", isSuspended ? 1 : 0)
    }

    mutating func update(_ chain: inout ChainQueue, _ downloader: BlockDownloader, _ node: inout ChainContext) {
        if !isOpen || watchesWitnesses, update(View(chain.head, downloader, node)) {
            node.emit(.signingResumed(head: chain.head.number))
        }
        if takeWriteRequest() { chain.enqueueSigningWrite() }
    }

    mutating func resume(
        isForced: Bool, for receiver: ReplyTo<SigningStatus>, _ chain: ChainQueue, _ downloader: BlockDownloader,
        _ node: inout ChainContext
    ) {
        let status = resume(View(chain.head, downloader, node), isForced: isForced)
        if status.outcome == .resumed { node.emit(.signingResumed(head: status.head)) }
        node.reply(status, to: receiver)
    }

    /// Returns the response that stops an engine that ignores `maySign`; nil if the request may proceed.
    func refusal(of request: ChainRequest, _ chain: ChainQueue) -> ChainResponse? {
        warning(head: chain.head.number).flatMap { request.refusalToSign(.refused($0)) }
    }

    /// Called before `chain.head` moves to the job's blocks.
    mutating func jobCompleted(_ result: ChainJobResult, _ chain: ChainQueue, _ node: inout ChainContext) {
        // Recovering seals is slow, so only the end of a long batch is read. The rules have limited their number.
        for block in result.outcome.imported.suffix(64) {
            inspect(block.header, now: node.now, unixTime: node.unixTime.unixSeconds) { needsProof in
                node.configuration.producer.map { node.rules.isSigned(block.header, by: $0, needsProof: needsProof) }
                    == true
            }
        }
        if let conflict = result.outcome.conflict, node.configuration.producer.map(conflict.signers.contains) == true {
            let block = SigningRule.Head(number: conflict.number, timestamp: conflict.otherTimestamp)
            inspect(conflicting: block, now: node.now, unixTime: node.unixTime.unixSeconds)
        }
        if let failure = result.signingFailure { node.emit(.failed("the signed height can't be stored: \(failure)")) }
        jobCompleted(
            written: result.signingRecord, signable: result.update.response?.signable,
            head: (result.outcome.newHead ?? chain.head).number)
    }
}

extension SigningGate.View {
    fileprivate init(_ head: ChainHead, _ downloader: BlockDownloader, _ node: ChainContext) {
        let peers = node.members.map {
            SigningStatus.Peer(
                key: $0.publicKey, head: downloader.head(of: $0)?.number, isAhead: downloader.claimsBetterChain($0))
        }
        self.init(head: head.header.signingHead, peers: peers, now: node.now, unixTime: node.unixTime.unixSeconds)
        witnesses = node.kernel.witnesses ?? []
    }
}

extension ChainResponse {
    /// The built block or the validated proposal, which the engine may now sign.
    var signable: Header? {
        switch self {
        case .built(let built, _): built.block.header
        case .judged(let block, let error): error?.exceedsVotingLimits == false ? nil : block.header
        case .notBuilt, .committed, .inserted, .headSet, .headChosen, .declared: nil
        }
    }
}
