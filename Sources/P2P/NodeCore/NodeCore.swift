import DequeModule
import StarlingAdmission
public import StarlingDevP2P
package import StarlingDiscovery
public import StarlingKeyValue
import StarlingNAT
import StarlingNodeLists
import StarlingNodeRecord
package import StarlingPeerBook
import StarlingPrimitives
public import StarlingSansIO

/// A node: connections, discovery, peers and capabilities, composed into one deterministic state machine. It knows no
/// chain; capabilities define all messages after Hello.
///
///     datagrams    -> discovery -> peer book -> dials
///     connections  -> peer book -> hosts of capabilities
///     hosts        -> messages, jobs, topics, offences, events
///
/// It performs no I/O. A driver passes each input to `handle`, and performs the effects that `takeEffects` returns.
/// Disk access and CPU-heavy work are returned as jobs, whose completion is another input. The same inputs at the same
/// times produce the same effects.
public struct NodeCore: Sendable {
    /// The configuration given to the initializer.
    public let configuration: NodeConfiguration

    var time: NodeTime
    private var phase = Phase.new
    private(set) var effects: [KernelEffect] = []
    var random: NodeRandom

    var connections: [ConnectionID: Connection] = [:]
    var downlink: Downlink
    /// `localHello.withheld`. It is stored, because a driver reads it after each input.
    package internal(set) var withheldCapability: CapabilityName?
    var dialedCount: UInt64 = 0
    var peers: PeerBook
    var dialing: ApplicationDialing?
    /// The latest decisions of the peer book.
    package internal(set) var journal = PeerJournal()
    /// If discovery is off, this only keeps the node's record.
    var discovery: NodeDiscovery
    var dns: DNSSources
    var hosts: HostTable
    var archive: PeerArchive
    var upload: Upload
    /// Nil before the start, and if NAT traversal is disabled.
    var reach: Reach?
    private var jobs = JobOwners()

    private enum Phase {
        case new, running, stopping
    }

    /// The columns of the node itself in its store. The hosts have their own (`HostConfiguration`).
    public static let columns: [Column] = [.peers, .capabilities]

    /// - Throws: if the node's record can't be created, or a setting is out of range.
    public init(
        configuration: NodeConfiguration, store: any KeyValueStore, random seed: NodeRandom, now: Instant
    ) throws(NodeError) {
        try self.init(
            configuration: configuration, store: store, seal: SignatureSealV4(), random: seed, now: now)
    }

    /// - Parameter seal: signs and verifies discovery packets. Only simulations replace the standard signature.
    package init(
        configuration: NodeConfiguration, store: any KeyValueStore, seal: any PacketSealV4, random seed: NodeRandom,
        now: Instant
    ) throws(NodeError) {
        try configuration.validate()
        var random = seed
        hosts = HostTable(configuration)
        peers = configuration.makePeerBook(random: random.fork(), now: now)
        dialing = configuration.dialing
        archive = PeerArchive(store, now: now)
        discovery = try configuration.makeDiscovery(seal: seal, random: random.fork(), now: now)
        dns = DNSSources(configuration.peerSources, now: now)
        self.configuration = configuration
        upload = Upload(configuration.uploadLimits, maxServing: configuration.maxServing, now: now)
        downlink = Downlink(timeoutScale: configuration.timeoutScale)
        time = NodeTime(now: now, timeoutScale: configuration.timeoutScale)
        self.random = random
        if let browsers = configuration.browsers { register(TopicRelay(topics: browsers.topics)) }
    }

    /// Registers a capability. Call this before the first `handle`.
    public mutating func register(_ capability: some Capability) { register(host: CapabilityHost(capability)) }

    /// Opens a host and registers it. Call this before the first `handle`.
    public mutating func register(
        _ configuration: some HostConfiguration, store: any KeyValueStore
    ) throws(NodeError) {
        register(host: try configuration.open(self.configuration, store: store, random: &random, now: now))
    }

    private mutating func register(host: some CapabilityHosting) {
        precondition(phase == .new, "capabilities are registered before the node starts")
        hosts.register(host)
    }

    /// Sets the observer of all messages. Call this once all capabilities are registered.
    package mutating func observeMessages(with observer: any MessageObserver) { hosts.observer = observer }

    /// The Hello of this node. It is complete once all capabilities are registered.
    package var localHello: LocalHello { hosts.hello(configuration) }

    var now: Instant { time.now }
    var isStopping: Bool { phase == .stopping }

    /// Handles an input. Afterwards, perform the effects from `takeEffects` and reread `deadline`, which may change.
    public mutating func handle(_ input: NodeInput, now: Instant) {
        time.now = now
        switch input {
        case .start: start()
        case .datagram(let bytes, let from): handleDatagram(bytes, from: from)
        case .accepted(let id, let from): accepted(id, from: from)
        case .dialFailed(let id): dialFailed(id)
        case .dialPostponed(let id): dialPostponed(id)
        case .connection(let id, let events): handleEvents(id, events)
        case .written(let id, let bytes): written(bytes, to: id)
        case .jobCompleted(let id): jobCompleted(id)
        case .addPeer(let peer): addPeer(peer)
        case .removePeer(let id): removePeer(id)
        case .trust(let id, true): peers.addTrusted(id, now: now)
        case .trust(let id, false): peers.removeTrusted(id)
        case .resolved(let lookup, let addresses): resolved(lookup, addresses)
        case .textsResolved(let lookup, let texts): textsResolved(lookup, texts)
        case .multicast(let bytes, let source): handleMulticast(bytes, from: source)
        case .command(let name, let payload): deliver(payload, to: name)
        case .setAdmissionPolicy(let policy): handle(.setPolicy(policy))
        case .revoke(let revocation, let receiver): handle(.revoke(revocation, receiver))
        case .changeBans(let change):
            change.apply(to: &peers, now: now)
            if !isStopping { savePeers() }
        case .expect(let id, let addresses): for ip in addresses { peers.expect(id, at: ip) }
        case .seedDiscovery(let id): seedDiscovery(from: id)
        case .findNode(let id): if configuration.discoveryEnabled { discovery.search(for: id, now: now) }
        case .setRecordEntry(let key, let rlp): try? discovery.setEntry(key, rlp: rlp.isEmpty ? nil : rlp)
        case .reach(let input): handle(input)
        case .socket(let input): deliver(HostCommand.socket(input), to: .sockets)
        case .arrived(let id, let arrival): if connections.isOpen(id) { downlink.record(arrival, from: id, now: now) }
        case .clockSet(let offset): clockSet(offset)
        case .controlSent(let bytes): upload.recordControl(bytes: bytes, now: now)
        case .deadlineReached: deadlineReached()
        case .stop: stop()
        }
        drainEffects()
    }

    /// Handles the events of several connections from one event loop tick, with one pass over the resulting effects.
    package mutating func handle(_ tick: [ConnectionBatch], now: Instant) {
        time.now = now
        for batch in tick { enqueue(batch.events, of: batch.connection) }
        deliverMessages()
        drainEffects()
    }

    /// When to call `handle` with `deadlineReached`; nil for never.
    public var deadline: Instant? {
        mutating get {
            // This is read after each input, so it avoids allocations.
            guard phase != .new else { return nil }
            if !hosts.roster.effects.isEmpty { return now }
            var earliest = Instant.distantFuture
            func include(_ deadline: Instant?) { if let deadline, deadline < earliest { earliest = deadline } }
            include(hosts.roster.deadline)
            if configuration.discoveryEnabled { include(discovery.deadline) }
            include(dns.deadline)
            include(peers.deadline)
            include(archive.nextWrite)
            include(upload.deadline)
            include(reach?.deadline)
            return earliest < .distantFuture ? earliest : nil
        }
    }

    /// Removes and returns the pending effects, in order.
    package mutating func takeEffects() -> [KernelEffect] { exchange(&effects, with: []) }

    private mutating func seedDiscovery(from id: NodeID) {
        guard configuration.discoveryEnabled, let contact = peers.contact(of: id), contact.udpPort != 0 else { return }
        discovery.seed([contact])
        discovery.meet(contact, now: now)
    }

    private mutating func handle(_ command: AdmissionGate.Command) {
        withHosts { $0.withGate(&$1) { $0.commandReceived(command, &$1) } }
    }

    private mutating func start() {
        phase = .running
        startReach()
        callAll(.started)
        // A host's candidate filter applies to the restored peers, so it must be set first.
        var budget = Self.maxHostEffects
        drainHosts(&budget)
        restorePeers()
        restoreLists()
        addConfiguredNames()
    }

    private mutating func stop() {
        phase = .stopping
        dns = DNSSources(PeerSourceOptions(), now: now)
        callAll(.stopping)
        // The records need the connected peers, so they are saved before the connections close.
        savePeers(isLast: true)
        // The hosts' last messages must precede the Disconnect.
        var budget = Self.maxHostEffects
        drainHosts(&budget)
        for id in connections.keys.sorted() { close(id, .quitting) }
    }

    private mutating func deadlineReached() {
        if configuration.discoveryEnabled, discovery.deadline ?? .distantFuture <= now {
            discovery.members = hosts.memberFilter(time)
            discovery.deadlineReached(now: now)
        }
        resolveNames()
        crawlLists()
        let datagrams = dns.local?.datagrams(announcing: discovery.localRecord, now: time.now)
        for datagram in datagrams ?? [] { append(.sendMulticast(datagram)) }
        peers.deadlineReached(now: now)
        if reach?.deadline ?? .distantFuture <= now { withReach { $0.deadlineReached($1, now: $2) } }
        if archive.nextWrite.map({ $0 <= now }) ?? false { savePeers() }
        for host in hosts.roster.hosts where hosts.roster.isDue(host, now: now) { call(host, .deadlineReached) }
    }

    /// The maximum number of host effects for one input. No correct capability reaches it; a faulty one must not stop
    /// the node.
    private static let maxHostEffects = 65_536

    /// Performs the components' pending effects. If `maxHostEffects` is reached, `deadline` is now, and the next call
    /// continues with the remainder.
    private mutating func drainEffects() {
        var budget = Self.maxHostEffects
        repeat { drainEffects(&budget) } while reach != nil && drainReach()
    }

    private mutating func drainEffects(_ budget: inout Int) {
        drainHosts(&budget)
        drainDiscovery()
        // The hosts' reactions to discovered nodes, and their TALKRESP messages.
        if !hosts.roster.effects.isEmpty, budget > 0 {
            drainHosts(&budget)
            drainDiscovery()
        }
        // The results of dials and disconnects arrive as further inputs.
        drainPeerBook()
        dial()
        drainPeerBook()
        drainUploads()
        resumeSenders(&budget)
    }

    mutating func append(_ effect: KernelEffect) { effects.append(effect) }

    mutating func emit(_ event: NodeEvent) { effects.append(.event(event)) }

    mutating func appendSend(_ message: OutboundMessage, to id: ConnectionID) { effects.appendSend(message, to: id) }

    /// Runs a job on a worker thread. Its owner gets the result.
    mutating func run(_ job: Job, for owner: JobOwner) {
        append(.run(jobs.add(owner), job))
    }

    private mutating func jobCompleted(_ id: JobID) {
        guard let owner = jobs.remove(id) else { return }
        switch owner {
        case .host(let host, let ticket): call(host, .jobCompleted(ticket: ticket))
        case .serving(let host, let ticket, let response):
            upload.finishResponse(response, now: now)
            call(host, .jobCompleted(ticket: ticket))
        case .archive(let ticket): peersSaved(ticket)
        case .nodeLists(let ticket): listsSaved(ticket)
        }
    }
}
