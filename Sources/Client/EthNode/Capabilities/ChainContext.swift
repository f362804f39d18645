import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The state that the parts of `EthNode` share during a call: the capabilities, the jobs, the time, and the effects for the kernel.
///
/// It owns the capabilities, which the other parts use through its methods.
struct ChainContext: Sendable {
    @Indirect private(set) var configuration: EthConfiguration
    /// Read only by jobs.
    let store: ChainStore
    private(set) var hosts: ChainHosts
    /// The kernel's context, borrowed for the current call.
    var kernel: HostContext<any Sendable>
    var polling = BlockPolling()
    /// A copy of `ChainPort.hasTransactions`, which is expensive to read through the engine's existential host.
    private var hasTransactions: Bool = false
    private var jobs = JobTable<EthJobResult>()

    init(
        _ configuration: EthConfiguration, _ store: ChainStore, _ hosts: ChainHosts, _ kernel: HostContext<any Sendable>
    ) {
        self.configuration = configuration
        (self.store, self.hosts, self.kernel) = (store, hosts, kernel)
    }

    var now: Instant { kernel.now }
    var wall: WallClock { kernel.wall }
    /// The wall-clock time, for comparison with header timestamps.
    var unixTime: Instant { wall.unixTime(at: now) }

    var rules: any ConsensusRules { configuration.rules }

    /// Returns an importer with the consensus engine's current fork choice. Without an executor it executes nothing.
    func importer(executor: (any BlockExecutor)? = nil) -> ChainImporter {
        var importer = ChainImporter(
            chain: store, config: configuration.genesis.config, rules: rules, executor: executor)
        importer.forkChoice = hosts.consensus.chain.forkChoice
        return importer
    }

    /// The peers with an open `eth` session, and those that share `blocks` but not `eth`, ordered by connection ID.
    var members: [Peer] {
        (hosts.eth.peers.filter(hosts.eth.capability.isMember)
            + hosts.blocks.peers.filter { hosts.eth.peer($0.connection) == nil })
            .sorted { $0.connection < $1.connection }
    }

    // MARK: The kernel

    mutating func emit(_ effect: HostEffect<any Sendable>) { kernel.effects.append(effect) }

    mutating func emit(_ event: ChainEvent) { emit(.event(event.payload)) }

    mutating func emit(_ event: EthNodeEvent) { emit(.chain(event)) }

    mutating func reply<Response>(_ response: Response, to receiver: ReplyTo<Response>) {
        emit(.reply(receiver.reply(response)))
    }

    mutating func report(_ offence: Offence, by peer: Peer) { kernel.report(offence, by: peer, of: "eth") }

    mutating func credit(_ merit: Merit, to peer: Peer, bytes: Int = 0, latency: Duration? = nil) {
        emit(.credit(peer.connection, merit, bytes: bytes, latency: latency))
    }

    // MARK: Capabilities

    /// Assigns the capabilities their indices in the node's list.
    mutating func assignIndices(from first: Int) { hosts.assignIndices(from: first) }

    /// Counts a message that is sent to one peer.
    mutating func sent(_ message: OutboundMessage) { hosts.sent(message) }

    mutating func call(_ host: ChainHosts.ID, _ call: HostCall) {
        if host == .consensus { polling.recordEngineCall() }
        hosts.call(host, call, &kernel)
    }

    /// Forwards the capabilities' effects to the kernel, up to the next event. When no effect is left, it continues
    /// with the next pending message, so that a batch of transaction gossip takes only one call.
    ///
    /// - Parameter budget: the number of effects that may still be handled in this call.
    /// - Returns: the next event; nil if no effect or no budget is left.
    mutating func nextEvent(budget: inout Int) -> ChainHosts.Event? {
        while budget > 0, let (host, effect) = nextEffect() {
            budget -= 1
            if case .event(let event) = effect {
                polling.record(event)
                return event
            }
            forward(effect.erased, of: host)
        }
        return nil
    }

    private mutating func nextEffect() -> (host: ChainHosts.ID, effect: HostEffect<ChainHosts.Event>)? {
        // A message about blocks ends the call, because its consequences must precede the next message.
        while hosts.roster.effects.isEmpty, !polling.isNeeded, let message = kernel.pendingMessages.popFirst() {
            if case .received(_, let index, _, _) = message { call(hosts.roster.owner(of: index), message) }
        }
        return hosts.roster.effects.popFirst()
    }

    // MARK: eth and snap

    /// The chain as the node advertises it in Status and in its ENR.
    var advertised: EthView { hosts.eth.capability.chain }

    /// The advertised head.
    var head: ChainHead { hosts.eth.capability.chain.head }

    /// Whether Amsterdam is yet to come, before which snap/2 can't heal a state. A node that syncs has an old head, and
    /// a test chain may be ahead of the clock.
    var awaitsAccessLists: Bool {
        configuration.genesis.config.amsterdamTime ?? 0 > max(head.timestamp, unixTime.unixSeconds)
    }

    /// A fork that other nodes advertise and this node's configuration lacks.
    var unknownFork: UnknownFork? { forkWatch.unknownFork(head: head.number, unixTime: unixTime.unixSeconds) }
    var forkWatch: ForkWatch { hosts.eth.capability.forkWatch }

    /// The `eth` peers that have completed the Status exchange.
    var openEthPeers: [Peer] { hosts.eth.peers.filter(hosts.eth.capability.isOpen) }

    /// Passes a new head to the capabilities, the dial filter and the ENR.
    mutating func advertise(_ head: ChainHead) {
        let previous = advertised.recordEntry
        hosts.eth.capability.chain.head = head
        hosts.blocks.capability.headNumber = head.number
        emit(.candidateFilter(candidateFilter))
        // The fork ID changes only a few times in a chain's life.
        let entry = advertised.recordEntry
        if entry != previous { emit(.recordEntry("eth", rlp: entry)) }
    }

    /// Sets the first block whose body and receipts the node offers to its peers.
    mutating func advertise(earliest: UInt64) { hosts.eth.capability.chain.earliest = earliest }

    /// Compares a discovered node's fork ID with the local fork schedule.
    mutating func checkForkID(of contact: NodeContact) {
        let (chain, seconds) = (advertised, unixTime.unixSeconds)
        hosts.eth.capability.forkWatch.record(contact, chain, unixTime: seconds)
    }

    /// Sends an `eth` message to peers of any version. It is encoded once for each version.
    mutating func send(_ message: EthMessage, to receivers: [Peer], keepsDuplicates: Bool = false) {
        guard !receivers.isEmpty else { return }
        withEth { $0.send(message, to: receivers, keepsDuplicates: keepsDuplicates, &$1) }
    }

    /// Sends `st.txids/1` messages.
    mutating func send(_ messages: [(message: TxIDsMessage, peer: Peer)]) {
        guard !messages.isEmpty else { return }
        let output = hosts.txids.run(&kernel) { _, node in
            for (message, peer) in messages { node.send(message, to: peer) }
        }
        hosts.roster.enqueue(output, from: .txids, as: ChainHosts.Event.txids)
    }

    /// Pauses or resumes reading from a peer whose transactions wait for validation.
    mutating func setBackpressure(_ isOn: Bool, on peer: Peer) {
        withEth { $0.setBackpressure(isOn, on: peer, &$1) }
    }

    private mutating func withEth(_ body: (inout EthSessions, inout CapabilityContext<EthSessions>) -> Void) {
        hosts.roster.enqueue(hosts.eth.run(&kernel, body), from: .eth, as: ChainHosts.Event.eth)
    }

    mutating func withSnap(_ body: (inout SnapSessions, inout CapabilityContext<SnapSessions>) -> Void) {
        hosts.roster.enqueue(hosts.snap.run(&kernel, body), from: .snap, as: ChainHosts.Event.snap)
    }

    // MARK: Block gossip

    /// The arrivals of the latest blocks, the newest last.
    var blockArrivals: [BlockArrival] { hosts.blocks.capability.arrivals }

    /// Passes the available upload capacity to `blocks/1`, which announces a block that exceeds it instead of pushing
    /// it.
    mutating func updateUploadCapacity() { hosts.blocks.capability.availableUploadBytes = kernel.availableUploadBytes }

    /// Records transactions that have just entered the pool, and that peers may therefore lack.
    mutating func recordFresh(_ transactions: [Hash32]) { hosts.blocks.capability.noteFresh(transactions, now: now) }

    /// Returns the headers of a large compact block that must be checked before it is assembled, and marks them as in progress.
    mutating func headersToCheck(of hash: Hash32) -> [(header: Header, sender: Peer)] {
        hosts.blocks.capability.headersToCheck(of: hash)
    }

    mutating func withBlocks(_ body: (inout BlockGossip, inout CapabilityContext<BlockGossip>) -> Void) {
        hosts.roster.enqueue(hosts.blocks.run(&kernel, body), from: .blocks, as: ChainHosts.Event.blocks)
    }

    mutating func withBranches(_ body: (inout BranchExchange, inout BranchExchange.Context) -> Void) {
        hosts.roster.enqueue(hosts.branches.run(&kernel, body), from: .branches, as: ChainHosts.Event.branches)
    }

    // MARK: The consensus engine

    /// Notifies the engine. Its view of the pool is updated first, because the notification may be about the pool.
    mutating func notifyConsensus(_ notification: ConsensusNotification, _ pool: TransactionPool) {
        updateConsensusView(of: pool)
        polling.recordEngineCall()
        let effects = kernel.lend { hosts.consensus.handle(notification, &$0) }
        hosts.roster.enqueue((effects, hosts.consensus.deadline), from: .consensus, as: ChainHosts.Event.consensus)
    }

    /// Updates the engine's view of the chain and the pool, and notifies the engine if the chain has changed.
    ///
    /// - Returns: whether the chain has changed, or the engine had requests for `ValidatorRelay`.
    mutating func updateConsensusView(to tip: ChainTip, isSyncing: Bool, signing: SigningGate, _ pool: TransactionPool)
        -> Bool
    {
        updateConsensusView(of: pool)
        // Messages that were postponed under the old view must be resumed under the new one.
        let hadRequests = hosts.performValidatorRequests(&kernel)
        guard hosts.consensus.updateView(to: tip, isSyncing: isSyncing, signing: signing) else { return hadRequests }
        notifyConsensus(.chainChanged, pool)
        hosts.withValidators(&kernel) {
            $0.chainChanged(head: tip.head.hash, finalized: tip.finality.finalized?.number ?? 0, &$1)
        }
        return true
    }

    /// Updates `ChainPort.hasTransactions`, without notifying the engine.
    mutating func updateConsensusView(of pool: TransactionPool) {
        guard hasTransactions != (pool.readyCount > 0) else { return }
        hasTransactions.toggle()
        hosts.consensus.chain.hasTransactions = hasTransactions
    }

    /// Removes and returns the engine's pending chain requests.
    mutating func takeConsensusRequests() -> ([ChainRequest], [ChainQuery]) {
        (hosts.consensus.takeRequests(), hosts.consensus.takeQueries())
    }

    mutating func handle(_ event: ValidatorRelay.Event, _ pool: TransactionPool) {
        switch event {
        case .message(let message): call(.consensus, .topicMessage(message))
        case .refused(let reason): emit(.sealingFailed(reason))
        case .discarded(let message): emit(.kernel(.discard(message)))
        case .proposed(let bodies): hosts.blocks.capability.proposed = bodies
        case .needsPool:
            let (blocks, isSyncing) = (hosts.blocks.capability, hosts.consensus.chain.isDownloading)
            hosts.withValidators(&kernel) { $0.advance(pool: pool, blocks: blocks, isSyncing: isSyncing, &$1) }
        }
    }

    // MARK: Jobs

    /// One owner for each capability, and owner 0 for the chain's own jobs.
    private static let jobOwnerCount = UInt64(ChainHosts.ID.allCases.count + 1)

    /// Passes an effect to the kernel. The kernel sees the chain as one host, so a job's ticket also encodes its owner.
    ///
    /// - Parameter host: nil for the chain's own jobs.
    private mutating func forward(_ effect: HostEffect<any Sendable>, of host: ChainHosts.ID?) {
        func encode(_ ticket: UInt64) -> UInt64 { ticket * Self.jobOwnerCount + (host?.rawValue ?? 0) }
        switch effect {
        case .run(let job): emit(.run(job.renamed(encode(job.ticket))))
        case .serve(let job): emit(.serve(job.renamed(encode(job.ticket))))
        case .topic(.judge(let id, let verdict)) where host == .consensus:
            hosts.withValidators(&kernel) { $0.judge(id, verdict, &$1) }
        default: emit(effect)
        }
    }

    /// Runs work on a worker thread.
    ///
    /// - Parameter isBackground: whether nothing urgent waits for the work, so that it should yield to imports.
    mutating func run(
        _ name: StaticString, isBackground: Bool = false, _ work: @escaping @Sendable () -> EthJobResult
    ) {
        let database = isBackground ? store.store : nil
        var job = jobs.add(name) {
            database?.yieldToCompactions()
            return work()
        }
        job.isBackground = isBackground
        forward(.run(job), of: nil)
    }

    /// Runs a job that builds a response for a peer, once the upload limit allows it.
    mutating func serve(
        _ name: StaticString, to peer: Peer, bytes: Int, _ work: @escaping @Sendable (_ bytes: Int) -> EthJobResult
    ) {
        var job = jobs.add(name, to: peer.connection, bytes: bytes, since: now, work)
        // An upload limit delays it, because an empty response would deny what the node has announced.
        job.isIndivisible = true
        forward(.serve(job), of: nil)
    }

    /// Removes and returns the result of one of the chain's own jobs. A capability's job is passed to its host, and yields nil.
    mutating func takeResult(of ticket: UInt64) -> EthJobResult? {
        let (ticket, owner) = ticket.quotientAndRemainder(dividingBy: Self.jobOwnerCount)
        if let host = ChainHosts.ID(rawValue: owner) {
            call(host, .jobCompleted(ticket: ticket))
            return nil
        }
        guard let result = jobs.takeResult(of: ticket) else { return nil }
        polling.record(result)
        return result
    }

    /// Discards the responses that are being built for a disconnected peer.
    mutating func discardResponses(to peer: Peer) { jobs.removeAll(of: peer.connection) }
}
