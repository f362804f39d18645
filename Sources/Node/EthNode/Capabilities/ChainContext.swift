import Chain
import Consensus
import DevP2P
import EthWire
import Execution
import Gossip
import Primitives
import SansIO
import Storage
import Sync

/// What the parts of a chain's node share during a call: its capabilities and jobs, the time, and what is asked of the kernel.
struct ChainContext: Sendable {
    let configuration: EthConfiguration
    /// For jobs.
    let store: ChainStore
    var hosts: ChainHosts
    /// What the kernel has lent for the current call.
    var kernel: HostContext<any Sendable>
    /// Whether the current call may have changed what the downloads, the chain or the consensus want. Most calls are about
    /// transactions, or serve a request; these parts aren't asked then.
    var concernsBlocks = true
    private var hasShownTransactions = false
    private var jobs = JobTable<EthJobResult>()

    init(
        _ configuration: EthConfiguration, _ store: ChainStore, _ hosts: ChainHosts, _ kernel: HostContext<any Sendable>
    ) {
        (self.configuration, self.store, self.hosts, self.kernel) = (configuration, store, hosts, kernel)
    }

    var now: Instant { kernel.now }
    var wall: WallClock { kernel.wall }
    /// The time of day, for the timestamps of headers.
    var unixTime: Instant { wall.unixTime(at: now) }

    var rules: any ConsensusRules { configuration.rules }

    /// Returns an importer with the consensus engine's current fork choice. Without an executor it executes nothing.
    func importer(executor: (any BlockExecutor)? = nil) -> ChainImporter {
        var importer = ChainImporter(
            chain: store, config: configuration.genesis.config, rules: rules, executor: executor)
        importer.forkChoice = hosts.consensus.chain.forkChoice
        return importer
    }

    /// The head of the chain, as peers are told.
    var head: ChainHead { hosts.eth.capability.chain.head }

    /// The peers with an open session of `eth` or, if they don't share `eth`, of `blocks`, in the order of their
    /// connections.
    var members: [Peer] {
        (hosts.eth.peers.filter(hosts.eth.capability.isMember)
            + hosts.blocks.peers.filter { hosts.eth.peer($0.connection) == nil })
            .sorted { $0.connection < $1.connection }
    }

    // MARK: The kernel

    mutating func ask(_ effect: HostEffect<any Sendable>) { kernel.effects.append(effect) }

    mutating func emit(_ event: EthNodeEvent) { ask(.event(event)) }

    mutating func reply<Answer>(_ answer: Answer, to receiver: ReplyTo<Answer>) { ask(.reply(receiver.reply(answer))) }

    mutating func report(_ offence: Offence, by peer: Peer) { ask(.offence(peer.connection, offence)) }

    mutating func credit(_ merit: Merit, to peer: Peer, bytes: Int = 0, latency: Duration? = nil) {
        ask(.credit(peer.connection, merit, bytes: bytes, latency: latency))
    }

    // MARK: Capabilities

    /// Makes one call to a capability, by its place among the hosts.
    mutating func call(_ host: Int, _ call: HostCall) {
        if host == ChainHosts.driverPlace { concernsBlocks = true }
        hosts.call(host, call, &kernel)
    }

    /// Makes one call to all capabilities.
    mutating func callAll(_ call: HostCall) {
        for host in hosts.members.indices { self.call(host, call) }
    }

    /// Calls methods that only `blocks` has.
    mutating func withBlocks(_ body: (inout BlockGossip, inout CapabilityContext<BlockGossip>) -> Void) {
        hosts.with(ChainHosts.Event.blocks, { $1(&$0.blocks) }, &kernel, body)
    }

    /// Calls methods that only `snap` has.
    mutating func withSnap(_ body: (inout SnapSessions, inout CapabilityContext<SnapSessions>) -> Void) {
        hosts.with(ChainHosts.Event.snap, { $1(&$0.snap) }, &kernel, body)
    }

    /// Calls methods that only `gossip/1` has.
    mutating func withEarlier(_ body: (inout EarlierGossip, inout CapabilityContext<EarlierGossip>) -> Void) {
        hosts.with(ChainHosts.Event.earlier, { $1(&$0.earlier) }, &kernel, body)
    }

    /// Sends an `eth` message to peers of any version. It is encoded once for each version.
    mutating func send(_ message: EthMessage, to receivers: [Peer]) {
        guard !receivers.isEmpty else { return }
        hosts.with(ChainHosts.Event.eth, { $1(&$0.eth) }, &kernel) { $0.send(message, to: receivers, &$1) }
    }

    /// Makes one call to the driver of the consensus.
    mutating func callConsensus(_ call: HostCall) {
        self.call(ChainHosts.driverPlace, call)
    }

    /// Tells the driver of the consensus what has happened in the chain. It sees first whether there are transactions, because that
    /// may be why.
    mutating func tellConsensus(_ news: ConsensusNews, _ pool: TransactionPool) {
        showTransactions(pool)
        concernsBlocks = true
        hosts.collect(ChainHosts.driverPlace, &kernel) { hosts, node in
            let effects = node.lend { hosts.consensus.take(news, &$0) }
            return HostAnswer(effects.map { $0.map(ChainHosts.Event.consensus) }, deadline: hosts.consensus.deadline)
        }
    }

    mutating func showTransactions(_ pool: TransactionPool) {
        guard hasShownTransactions != (pool.readyCount > 0) else { return }
        hasShownTransactions.toggle()
        hosts.consensus.chain.hasTransactions = hasShownTransactions
    }

    // MARK: Jobs

    /// Runs work on a worker thread.
    mutating func run(_ name: StaticString, _ work: @escaping @Sendable () -> EthJobResult) {
        ask(hosts.passing(.run(jobs.add(name, work)), of: nil))
    }

    /// Runs work that builds a response for a peer, once the upload limits have room for it.
    mutating func serve(
        _ name: StaticString, to peer: Peer, bytes: Int, _ work: @escaping @Sendable (_ bytes: Int) -> EthJobResult
    ) {
        ask(hosts.passing(.serve(jobs.add(name, to: peer.connection, bytes: bytes, since: now, work)), of: nil))
    }

    /// The result of a job of the chain's own; nil for one of a capability, which gets it.
    mutating func takeResult(of ticket: UInt64) -> EthJobResult? {
        let (host, ticket) = hosts.owner(ofTicket: ticket)
        guard let host else { return jobs.takeResult(of: ticket) }
        call(host, .jobCompleted(ticket: ticket))
        return nil
    }

    /// Forgets the responses that are being built for a peer that has left.
    mutating func forgetResponses(to peer: Peer) { jobs.removeAll(of: peer.connection) }
}
