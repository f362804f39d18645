import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The transactions of a node: peer or user -> admission (a job) -> pool -> gossip -> peers.
///
/// Admission to the pool depends on the sender's account, not on whether this node can execute the transaction. A node
/// without state relays transactions that pass the stateless checks.
///
/// A transaction that the pool temporarily rejects, or evicts, isn't lost. A local one is *parked*: `local` keeps it
/// until the pool accepts it. A peer's is *deferred*: `gossip` fetches it again later.
struct Transactions: Sendable {
    var pool: TransactionPool
    var gossip: TransactionGossip
    var local = LocalTransactions()
    var admission = Admission()
    var checks = AdmissionChecks()
    var submissions = Submissions()
    var origins = TransactionOrigins()
    var recent = RecentSenders()
    var readyLog = ReadyLog()
    /// The head that a consensus client has confirmed. It counts as current regardless of its age.
    var confirmedHead: Hash32?
    /// A development chain's overrides for the next block.
    var chosenLimits = ChosenLimits()
    /// The only senders whose transactions are admitted; nil for all.
    private(set) var allowedSenders: Set<Address>?
    private(set) var isClosed = false

    init(_ configuration: EthConfiguration, head: ChainHead, localID: NodeID, random: NodeRandom, now: Instant) {
        pool = TransactionPool(
            head: configuration.poolHead(after: head, isConfirmed: false, unixTime: now.unixSeconds),
            limits: configuration.pool)
        allowedSenders = configuration.allowedSenders
        var random = random
        let secret = configuration.hasPrivateTransactions ? random.fork() : nil
        gossip = TransactionGossip(localID: localID, random: random)
        gossip.takesBlobs = configuration.blobVerifier != nil && configuration.includesBlobs
        gossip.acceptAnyCells()
        gossip.follow(ChainPosition(head), period: configuration.period(after: head), now: now)
        if let secret { gossip.makePrivate(random: secret) }
    }

    /// Stops accepting peers' transactions during a sync, unless the node doesn't execute blocks.
    mutating func setSyncing(_ isSyncing: Bool, _ node: ChainContext) {
        gossip.isAccepting = !isSyncing || node.configuration.executor == nil
    }

    /// Handles a disconnect. The peer's queued transactions are still validated, as capacity allows.
    mutating func peerLeft(_ peer: Peer, _ node: inout ChainContext) {
        gossip.peerLeft(peer, now: node.now)
        node.discardResponses(to: peer)
        for entry in admission.peerLeft(peer) { reject(entry, .queueFull, &node) }
    }

    /// Validates local transactions, and replies once all of them have a result.
    mutating func submit(_ submission: Submission, _ node: inout ChainContext) {
        guard !submission.transactions.isEmpty else { return node.emit(.reply(submission.reply([]))) }
        guard !isClosed, accepts(submission, node) else { return node.emit(.reply(submission.reply(nil))) }
        followFork(&node)
        let isLocalQueueEmpty = submissions.isEmpty && !admission.hasReinjections
        let ticket = submissions.add(count: submission.transactions.count, submission.reply)
        for (index, transaction) in submission.transactions.enumerated() {
            var entry = Admission.Entry(transaction: transaction, origin: .user(ticket: ticket, index: index))
            switch submission.kind {
            case .single, .batch(isRestored: false): break
            case .batch(isRestored: true):
                local.track(transaction.transaction, sender: nil, now: node.now)
                entry.origin = .journal(ticket: ticket, index: index)
                if node.configuration.consensus is Development { entry.sender = transaction.transaction.unsignedSender }
            case .impersonated(let sender): entry.sender = sender
            // A transaction with a current check skips the queue, unless it would overtake other local transactions.
            case .checked(let check) where isLocalQueueEmpty && isCurrent(check, node):
                guard precheck(entry, &node) else { return }
                return admit(AdmissionResult(head: check.head, checked: [(entry, .candidate(check.candidate))]), &node)
            case .checked(let check): entry.sender = check.candidate.sender
            }
            enqueue(entry, &node)
        }
        beginAdmission(&node)
    }

    private func accepts(_ submission: Submission, _ node: ChainContext) -> Bool {
        switch submission.kind {
        case .single, .checked: true
        case .impersonated: node.configuration.consensus is Development
        case .batch: admission.hasCapacity(forBatch: submission.transactions)
        }
    }

    private func isCurrent(_ check: Submission.Check, _ node: ChainContext) -> Bool {
        check.head == node.head.hash && check.fork == pool.head.fork && hasAccounts(node)
    }

    /// Replaces the allowlist of senders, and drops the transactions of all others.
    mutating func allow(_ senders: Set<Address>, _ node: inout ChainContext) {
        allowedSenders = senders
        local.dropSenders(notIn: senders, from: &pool)
        // Transactions that were refused may be fetched again.
        gossip.chainChanged(abandoning: [])
        node.updateConsensusView(of: pool)
    }

    /// Removes all transactions.
    mutating func clear(_ node: inout ChainContext) {
        pool = TransactionPool(head: poolHead(node), limits: pool.limits)
        local.clear()
        node.updateConsensusView(of: pool)
    }

    /// Cancels the pending submissions when the node stops.
    mutating func close(_ node: inout ChainContext) {
        isClosed = true
        for reply in submissions.cancelAll() { node.emit(.reply(reply)) }
    }

    /// Performs gossip's pending actions, and reports local transactions that were replaced or dropped.
    ///
    /// - Returns: whether gossip had any work.
    mutating func drainEffects(_ node: inout ChainContext) -> Bool {
        let shortIDs = gossip.takeShortIDMessages()
        node.send(shortIDs)
        let actions = gossip.takeActions()
        var hasNewTransactions = false
        for action in actions {
            if case .validate(let fresh, let peer) = action {
                validate(fresh, from: peer, &node)
                hasNewTransactions = true
            } else {
                node.perform(action, keepsDuplicates: gossip.isHurrying)
            }
        }
        if hasNewTransactions { beginAdmission(&node) }
        let changes = gossip.takeFlowChanges()
        for (peer, isPaused) in changes { node.setBackpressure(isPaused, on: peer) }
        for receiver in readyLog.takeWaiters(all: isClosed) { node.reply((), to: receiver) }
        if let report = local.takeReport() { node.emit(.localTransactions(report)) }
        return !actions.isEmpty || !changes.isEmpty || !shortIDs.isEmpty
    }

    private mutating func validate(_ fresh: [PooledTransaction], from peer: Peer, _ node: inout ChainContext) {
        for transaction in fresh {
            let sender = gossip.sender(ofDeferred: transaction.hash)
            var entry = Admission.Entry(transaction: transaction, sender: sender, origin: .peer(peer))
            if transaction.sidecar != nil { entry.cellParts = gossip.cellParts(of: transaction.hash) }
            enqueue(entry, &node)
        }
    }
}

extension ChainContext {
    /// Performs an action of transaction gossip, other than a validation.
    fileprivate mutating func perform(_ action: TransactionGossipAction, keepsDuplicates: Bool) {
        switch action {
        case .send(let message, let receivers): send(message, to: receivers, keepsDuplicates: keepsDuplicates)
        case .offence(let offence, let peer): report(offence, by: peer)
        case .credit(let merit, let peer, let bytes, let latency):
            credit(merit, to: peer, bytes: bytes, latency: latency)
        case .validate: break
        // A node without a verifier responds that it has no cells.
        case .serve(let task, let peer):
            let verifier = configuration.blobVerifier
            serve("serve cells", to: peer, bytes: task.bytes) { bytes in
                .cells(task.answer(verifier: verifier, maxBytes: bytes), to: peer)
            }
        }
    }
}

extension ChainPosition {
    init(_ head: ChainHead) {
        let hasDifficulty = !head.header.difficulty.isZero
        self.init(hash: head.hash, number: head.number, totalDifficulty: hasDifficulty ? head.totalDifficulty : nil)
    }

    init(_ head: PeerHead) { self.init(hash: head.hash, number: head.number, totalDifficulty: head.totalDifficulty) }
}
