import Chain
import Consensus
import DevP2P
import EthWire
import Execution
import Gossip
import Primitives
import SansIO
import Storage

/// The transactions of a node: peer or user -> admission (a job) -> pool -> gossip -> peers.
///
/// Whether a transaction may enter the pool depends on its sender's account, not on whether this node can execute it. On a chain
/// whose state the node doesn't have, transactions that break no rule are passed on unchecked.
struct Transactions: Sendable {
    private(set) var pool: TransactionPool
    var gossip: TransactionGossip
    /// The transactions that wait for their check.
    var admission = Admission()
    /// The results of the jobs that check the current batch, in its order.
    private var results: [AdmissionResult?] = []
    /// The users who wait for results.
    private var submissions = Submissions()
    private(set) var displaced = DisplacedTransactions()
    private var origins = TransactionOrigins()
    private var recent = RecentSenders()
    private(set) var readyLog = ReadyLog()
    /// The block that a consensus client has made the head. If it is the head, it is as new as the chain is.
    private var confirmedHead: Hash32?
    private var isClosed = false

    /// - Parameter unixTime: the time of day in seconds.
    init(
        _ configuration: EthConfiguration, head: ChainHead, localID: NodeID, random: NodeRandom, unixTime: UInt64
    ) {
        pool = TransactionPool(
            head: configuration.poolHead(after: head, isConfirmed: false, unixTime: unixTime),
            limits: configuration.pool)
        var random = random
        let secret = configuration.hasPrivateTransactions ? random.fork() : nil
        gossip = TransactionGossip(localID: localID, random: random)
        gossip.takesBlobs = configuration.blobVerifier != nil
        if let secret { gossip.makePrivate(random: secret) }
    }

    /// When to call `deadlineReached` next; nil for never.
    var deadline: Instant? { gossip.deadline }

    mutating func deadlineReached(_ node: inout ChainContext) { gossip.deadlineReached(pool: pool, now: node.now) }

    // MARK: Peers and users

    mutating func peerJoined(_ peer: Peer, _ node: inout ChainContext) {
        gossip.peerJoined(peer, pool: pool, now: node.now)
    }

    /// Called when a peer leaves. Its waiting transactions are still checked, as far as there is room.
    mutating func peerLeft(_ peer: Peer, _ node: inout ChainContext) {
        gossip.peerLeft(peer, now: node.now)
        node.forgetResponses(to: peer)
        for entry in admission.peerLeft(peer) { settle(entry, .failure(.queueFull), &node) }
    }

    /// Handles a message about transactions.
    mutating func received(_ message: EthMessage, from peer: Peer, isSyncing: Bool, _ node: inout ChainContext) {
        // Where there is no state, a sync makes no difference.
        gossip.isAccepting = !isSyncing || node.configuration.executor == nil
        _ = gossip.received(message, from: peer, pool: pool, now: node.now)
    }

    /// Takes a transaction of the node's own user, who is told what becomes of it.
    ///
    /// - Parameter sender: nil for the account that has signed it.
    mutating func submit(
        _ transaction: PooledTransaction, sender: Address? = nil, _ receiver: Submissions.Receiver,
        _ node: inout ChainContext
    ) {
        guard !isClosed else { return node.reply(nil, to: receiver) }
        let ticket = submissions.add(count: 1) { receiver.reply($0?.first) }
        enqueue(Admission.Entry(transaction: transaction, sender: sender, origin: .user(ticket: ticket)), &node)
        beginAdmission(&node)
    }

    /// Takes several transactions of the node's own user, who gets one reply for all.
    mutating func submit(_ batch: SubmissionBatch, _ node: inout ChainContext) {
        guard !batch.transactions.isEmpty else { return node.reply([], to: batch.receiver) }
        guard !isClosed, admission.hasRoom(forBatch: batch.transactions) else {
            return node.reply(nil, to: batch.receiver)
        }
        let ticket = submissions.add(count: batch.transactions.count) { [receiver = batch.receiver] in
            receiver.reply($0)
        }
        for (index, transaction) in batch.transactions.enumerated() {
            enqueue(Admission.Entry(transaction: transaction, origin: .user(ticket: ticket, index: index)), &node)
        }
        beginAdmission(&node)
    }

    private mutating func enqueue(_ entry: Admission.Entry, _ node: inout ChainContext) {
        do throws(PoolError) {
            if pool.contains(entry.transaction.hash) { throw .alreadyKnown }
            try pool.check(entry.transaction.transaction)
            guard admission.enqueue(entry) else { throw .queueFull }
        } catch {
            settle(entry, .failure(error), &node)
        }
    }

    /// Removes all transactions.
    mutating func clear(_ node: inout ChainContext) {
        pool = TransactionPool(head: poolHead(node), limits: pool.limits)
        displaced = DisplacedTransactions()
        node.showTransactions(pool)
    }

    /// The node stops. Users who wait for a result get none.
    mutating func close(_ node: inout ChainContext) {
        isClosed = true
        for reply in submissions.cancelAll() { node.ask(.reply(reply)) }
    }

    /// Carries out what gossip wants done.
    ///
    /// - Returns: whether there was anything.
    mutating func settle(_ node: inout ChainContext) -> Bool {
        let actions = gossip.takeActions()
        for action in actions {
            switch action {
            case .send(let message, let receivers): node.send(message, to: receivers)
            case .offence(let offence, let peer): node.report(offence, by: peer)
            case .credit(let merit, let peer, let bytes, let latency):
                node.credit(merit, to: peer, bytes: bytes, latency: latency)
            case .validate(let fresh, let peer): validate(fresh, from: peer, &node)
            // A node without a verifier has no cells, and answers that.
            case .serve(let task, let peer):
                let verifier = node.configuration.blobVerifier
                node.serve("serve cells", to: peer, bytes: task.bytes) { bytes in
                    .cells(task.answer(verifier: verifier, maxBytes: bytes), to: peer)
                }
            }
        }
        return !actions.isEmpty
    }

    private mutating func validate(_ fresh: [PooledTransaction], from peer: Peer, _ node: inout ChainContext) {
        for transaction in fresh {
            do throws(PoolError) {
                try pool.check(transaction.transaction)
                guard admission.enqueue(.init(transaction: transaction, origin: .peer(peer))) else {
                    throw .queueFull
                }
            } catch {
                gossip.validated(transaction.hash, error: error, from: peer, now: node.now)
            }
        }
        beginAdmission(&node)
    }

    // MARK: Checks

    /// How many transactions are checked together with a batch once accounts are known.
    private static let uncheckedAtOnce = 64

    private mutating func beginAdmission(_ node: inout ChainContext) {
        guard let batch = admission.begin() else { return }
        check(batch.map { ($0, $0.sender) }, &node)
    }

    /// Two jobs share a large batch of the user, who waits for it. Peers never get more than one thread.
    private mutating func check(_ entries: [(entry: Admission.Entry, sender: Address?)], _ node: inout ChainContext) {
        let (configuration, head) = (node.configuration, node.head)
        let isCurrent = confirmedHead == head.hash || configuration.isCurrent(head, unixTime: node.unixTime.unixSeconds)
        let isShared = entries.count { $0.entry.origin.isUser && $0.sender == nil } > Admission.batchSize / 2
        let middle = isShared ? entries.count / 2 : entries.count
        let parts = [entries[..<middle], entries[middle...]].filter { !$0.isEmpty }
        results = parts.map { _ in nil }
        for (index, part) in parts.enumerated() {
            let job = AdmissionJob(
                store: node.store, config: configuration.genesis.config, head: head, rules: pool.head,
                accounts: isCurrent ? configuration.accounts : nil, executor: configuration.executor,
                verifier: configuration.blobVerifier, entries: Array(part))
            node.run("check transactions") { .admission(job.run(), part: index) }
        }
    }

    /// A job has checked its part of a batch.
    mutating func checked(_ result: AdmissionResult, part: Int, _ node: inout ChainContext) {
        results[part] = result
        let all = results.compactMap { $0 }
        guard all.count == results.count else { return }
        results = []
        checked(AdmissionResult(head: all.compactMap(\.head).first, checked: all.flatMap(\.checked)), &node)
    }

    /// What is right of a batch enters the pool, and peers are told.
    private mutating func checked(_ result: AdmissionResult, _ node: inout ChainContext) {
        guard result.head.map({ $0 == node.head.hash }) ?? true else {
            // The accounts are those of an older head, so they must be read again. The recovered senders stay valid.
            return check(result.checked.map { ($0.entry, $0.verdict.sender) }, &node)
        }
        admission.finish()
        var ready: [Hash32] = []
        for (entry, verdict) in result.checked {
            do throws(PoolError) {
                let added = try add(verdict, of: entry, now: node.now)
                ready += added
                if entry.origin.isUser { gossip.withhold(entry.transaction.hash, pool: pool) }
                // What comes back after a reorganization was there before.
                if case .reorganization = entry.origin {} else { readyLog.append(added) }
                settle(entry, .success(entry.transaction.hash), &node)
            } catch {
                settle(entry, .failure(error), sender: verdict.sender, &node)
            }
        }
        if result.head != nil {
            // Accounts are known now, which they may not have been before.
            for transaction in pool.takeUnchecked(Self.uncheckedAtOnce) {
                _ = admission.enqueue(.init(transaction: transaction, origin: .reorganization))
            }
        }
        node.hosts.blocks.capability.noteFresh(ready, now: node.now)
        gossip.added(ready, pool: pool, now: node.now)
        if !ready.isEmpty { node.tellConsensus(.transactionsReady, pool) }
        beginAdmission(&node)
    }

    /// Adds a transaction to the pool. Returns the hashes of those to be announced.
    private mutating func add(
        _ verdict: AdmissionVerdict, of entry: Admission.Entry, now: Instant
    ) throws(PoolError) -> [Hash32] {
        switch verdict {
        case .refused(let error): throw error
        case .candidate(let candidate):
            let addition = try entry.wasInBlock ? addAgain(candidate, now: now) : pool.add(candidate, now: now)
            if entry.origin.isUser { displaced.noteUser(candidate.sender, now: now) }
            displaced.keep(addition.evictedEntries, now: now)
            return addition.promoted
        case .unchecked(let transaction, let sender):
            let peer: Peer? = if case .peer(let peer) = entry.origin { peer } else { nil }
            try pool.relay(transaction, sender: sender, from: peer, now: now)
            return [transaction.hash]
        }
    }

    /// Adds a transaction of an abandoned block.
    ///
    /// A reorganization reads the accounts of the senders that the pool had when it began. Of a sender that has come since, the
    /// pool still has the account after the abandoned block; the candidate has the right one.
    private mutating func addAgain(_ candidate: PoolCandidate, now: Instant) throws(PoolError) -> PoolAddition {
        do throws(PoolError) {
            return try pool.add(candidate, wasInBlock: true, now: now)
        } catch {
            guard case .nonceTooLow(let next, _) = error, next > candidate.account.nonce else { throw error }
            _ = pool.advance(to: pool.head, included: [], accounts: [candidate.sender: candidate.account], now: now)
            return try pool.add(candidate, wasInBlock: true, now: now)
        }
    }

    /// Reports the result for a transaction to the peer or user that sent it.
    ///
    /// - Parameter sender: the one that its check has recovered.
    private mutating func settle(
        _ entry: Admission.Entry, _ result: Result<Hash32, PoolError>, sender: Address? = nil,
        _ node: inout ChainContext
    ) {
        let hash = entry.transaction.hash
        switch entry.origin {
        case .peer(let peer):
            let error: PoolError? = if case .failure(let error) = result { error } else { nil }
            gossip.validated(hash, error: error, from: peer, now: node.now)
            // Nobody can tell what an unchecked one is worth.
            if error == nil, pool[hash]?.isPayable ?? false {
                node.credit(.firstTransaction, to: peer)
                origins.add(hash, from: peer, at: node.unixTime)
            }
        case .user(let ticket, let index):
            if let reply = submissions.note(result, at: index, of: ticket) { node.ask(.reply(reply)) }
        case .reorganization, .displaced:
            // A tip below the pool's minimum has the same error as one that is too low for a full pool.
            guard case .failure(let error) = result, error.isForRoom, let sender = sender ?? entry.sender,
                (try? pool.check(entry.transaction.transaction)) != nil
            else { return }
            displaced.keep(entry.transaction, sender: sender, wasInBlock: entry.wasInBlock, now: node.now)
        }
    }

    // MARK: The chain

    /// The chain has a new head, or the accounts of the senders are known now.
    mutating func headMoved(_ result: ChainJobResult, _ node: inout ChainContext) {
        let included = result.outcome.addedTransactions.map(\.hash)
        gossip.included(included, now: node.now)
        // During a sync the blocks are old, and so are their transactions.
        if let first = result.outcome.imported.map(\.timestamp).min() {
            for peer in origins.included(included, at: Instant(unixSeconds: first)) {
                node.credit(.includedTransaction, to: peer)
            }
        }
        let dropped = result.outcome.droppedTransactions
        for (transaction, sender) in zip(dropped, recent.senders(of: dropped)) {
            var entry = Admission.Entry(
                transaction: PooledTransaction(transaction), sender: sender, origin: .reorganization)
            entry.wasInBlock = true
            if !admission.enqueue(entry) { settle(entry, .failure(.queueFull), &node) }
        }
        recent.add(included.compactMap { hash in pool[hash].map { (hash, $0.sender) } })
        let update = pool.advance(to: poolHead(node), included: included, accounts: result.accounts, now: node.now)
        if !admission.hasReturns { displaced.keep(pool.evictExcessQueued(), now: node.now) }
        for entry in displaced.take(for: pool, now: node.now) { enqueue(entry, &node) }
        gossip.added(update.promoted, pool: pool, now: node.now)
        readyLog.append(update.promoted)
        beginAdmission(&node)
    }

    /// A consensus client has named the head of the chain: prices are known now, and so are accounts if there is a state.
    mutating func headConfirmed(_ node: inout ChainContext) {
        guard confirmedHead != node.head.hash else { return }
        confirmedHead = node.head.hash
        _ = pool.advance(to: poolHead(node), included: [], accounts: [:], now: node.now)
    }

    /// The transactions of the pool that a `ChainJob` needs: for a new block more than it can hold, because some may
    /// fail; for other blocks those that they include.
    func needed(for work: ChainQueue.Work, head: ChainHead) -> [RecoveredTransaction] {
        switch work {
        case .request(.build, _):
            pool.candidates(baseFee: pool.head.baseFee, gasLimit: head.header.gasLimit)
                .map { RecoveredTransaction($0.transaction, sender: $0.sender) }
        case .request(.judge(let block), _), .request(.commit(let block), _): known(in: block, head: head)
        case .request(.insert(let handed), _): known(in: handed.block, head: head)
        case .pushed(let checked): known(in: checked.block, head: head)
        case .request, .download, .trusted, .state, .openState, .change: []
        }
    }

    /// The transactions of a block whose senders are known.
    private func known(in block: Block, head: ChainHead) -> [RecoveredTransaction] {
        let all = block.transactions
        let earlier = block.header.parentHash == head.hash ? nil : recent.senders(of: all)
        return all.indices.compactMap { index in
            (earlier?[index] ?? pool[all[index].hash]?.sender).map { RecoveredTransaction(all[index], sender: $0) }
        }
    }

    private func poolHead(_ node: ChainContext) -> PoolHead {
        node.configuration.poolHead(
            after: node.head, isConfirmed: confirmedHead == node.head.hash, unixTime: node.unixTime.unixSeconds)
    }
}

extension EthConfiguration {
    /// How old the head of a chain may be that this node doesn't execute. The accounts of an older one say nothing about today.
    private static let headLifetime: UInt64 = 3_600

    fileprivate func isCurrent(_ head: ChainHead, unixTime: UInt64) -> Bool {
        executor != nil || head.timestamp &+ Self.headLifetime >= unixTime
    }

    /// The rules and prices for the pool after a head.
    ///
    /// - Parameter isConfirmed: whether a consensus client has named the head, however old it is.
    fileprivate func poolHead(after head: ChainHead, isConfirmed: Bool, unixTime: UInt64) -> PoolHead {
        isConfirmed || isCurrent(head, unixTime: unixTime)
            ? PoolHead(after: head.header, config: genesis.config, nextTime: unixTime)
            : PoolHead(withoutHeadAt: unixTime, config: genesis.config)
    }
}
