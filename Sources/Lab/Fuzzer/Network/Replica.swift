import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator

/// One instance of a validator: its consensus engine, and the node services that the engine needs. Its disk survives
/// restarts.
package final class Replica {
    /// The index in `TrialNetwork.replicas`.
    package let index: Int
    package let validator: Int
    package let isHonest: Bool
    package private(set) lazy var chain = ReplicaChain(of: self)
    let key: PrivateKey
    unowned let network: TrialNetwork
    var disk = SimulatedDisk()
    var peers = PeerTable()
    /// Jobs that start before this time complete at this time.
    var jobsStalled = Instant(nanoseconds: 0)
    private(set) var wall = WallClock()
    /// Nil while it is down.
    private(set) var host: (any ConsensusHosting)?

    private var random: NodeRandom
    /// Incremented at each stop, which cancels all pending events.
    private var generation = 0
    private var deadline: Instant?
    private var stalledJobs = 0
    private var topics: Set<Topic> = []
    /// Topic messages are deduplicated by their bytes.
    private var seen: Set<[UInt8]> = []
    /// The topic messages that await the engine's verdict.
    private var unjudged: [TopicMessageID: Transmission] = [:]
    private var validatorTopic: Topic?
    /// The messages to redeliver when the chain changes.
    private var postponed: [TopicMessage] = []
    private var topicMessages: UInt64 = 0

    /// The virtual duration of a job or a chain request.
    static let workTime = Duration.milliseconds(1)
    private static let reconnectionTime = Duration.milliseconds(20)
    /// The limit of topics/2.
    private static let maxTopicBytes = 1 << 20

    init(_ index: Int, of validator: Int, isHonest: Bool, seed: UInt64, in network: TrialNetwork) {
        (self.index, self.validator, self.isHonest, self.network) = (index, validator, isHonest, network)
        key = network.committee.keys[validator]
        random = NodeRandom(seed: seed, stream: UInt64(index))
    }

    var isRunning: Bool { host != nil }
    var isTwin: Bool { index != validator }
    var member: Instances { Instances(validator: validator, isTwin: isTwin) }
    var name: String { Instances.name(of: validator, isTwin: isTwin) }
    var unixTime: Instant { wall.unixTime(at: network.now) }

    func observe(_ observation: Observation) { network.observer(self, observation) }

    /// Calls `event` at a moment, unless the instance has stopped by then.
    func at(_ moment: Instant, _ event: @escaping () -> Void) {
        network.at(moment) { [generation] in if self.generation == generation { event() } }
    }

    // MARK: Lifecycle

    func start() {
        let committee = network.committee
        guard !isRunning else { return }
        guard let driver = committee.engine.driver(committee.genesis, key) else {
            return observe(.complained("init?(genesis:key:) rejects the genesis that the consensus has configured"))
        }
        host = chain.open(for: driver)
        validatorTopic = (type(of: driver) as? any ValidatorMessaging.Type)?.validatorTopic
        if let validatorTopic { topics.insert(validatorTopic) }
        call(.started)
        for other in network.replicas { network.connect(self, other) }
    }

    /// Stops the instance as if its process had been killed.
    func stop() {
        guard isRunning else { return }
        host = nil
        generation += 1
        (deadline, topics, seen, unjudged, postponed) = (nil, [], [], [:], [])
        for other in network.replicas { network.disconnect(self, other) }
    }

    /// Drops all references to other instances.
    func release() {
        (host, unjudged) = (nil, [:])
        chain.release()
    }

    func moveClock(by offset: Duration) {
        wall.offset += offset
        call(.clockSet)
    }

    // MARK: Peers

    func joined(_ other: Replica) {
        guard let last = host?.descriptors.indices.last else { return }
        call(.joined(peer(other), index: last))
    }

    func left(_ other: Replica) {
        guard let connection = peers.remove(other), let last = host?.descriptors.indices.last else { return }
        call(.left(connection, index: last))
    }

    private func peer(_ other: Replica) -> Peer {
        let key = other.key.publicKey
        var peer = Peer(
            connection: peers.connection(to: other), id: key.nodeID, publicKey: key, isInbound: other.index > index,
            clientID: "starling/trial", endpoint: Endpoint(ip: .loopback, port: UInt16(other.index + 1)))
        peer.shared = [CapabilityName("topics", version: 2)]
        return peer
    }

    func receive(_ transmission: Transmission) {
        let sender = transmission.sender
        switch transmission.route {
        case .block(let block): chain.received(block, transmission)
        case .direct(let id):
            guard peers.has(sender) else { return }
            call(.received(peers.connection(to: sender), index: 0, id: id, payload: transmission.bytes), transmission)
        case .topic(let topic):
            guard topics.contains(topic), seen.insert(transmission.bytes).inserted else { return }
            topicMessages += 1
            let id = TopicMessageID(0, topicMessages)
            unjudged[id] = transmission
            call(
                .topicMessage(TopicMessage(topic: topic, id: id, bytes: transmission.bytes, from: peer(sender))),
                transmission)
        }
    }

    // MARK: Engine

    private func call(_ call: HostCall, _ cause: Transmission? = nil) {
        with(Fingerprint(cause?.kind ?? "")) { $0.take(call, &$1) }
    }

    func notify(_ notification: ConsensusNotification) { with(Fingerprint("chain")) { $0.handle(notification, &$1) } }

    /// Updates the engine's view of the chain, and notifies the engine if the view has changed.
    func updateView(to tip: ChainTip, isSyncing: Bool) {
        guard host?.updateView(to: tip, isSyncing: isSyncing) == true else { return }
        notify(.chainChanged)
        resume()
    }

    private func resume() {
        for message in exchange(&postponed, with: []) { call(.topicMessage(message), unjudged[message.id]) }
    }

    private func with(
        _ cause: Fingerprint, _ body: (inout any ConsensusHosting, inout HostContext<any Sendable>) -> Void
    ) {
        // Moved out, so that the engine's collections aren't copied.
        guard var driver = host.take() else { return }
        var context = HostContext<any Sendable>(now: network.now, wall: wall, random: random, store: disk)
        body(&driver, &context)
        random = context.random
        for request in driver.takeValidatorRequests() {
            switch request {
            case .send(let bytes, _):
                if let validatorTopic { context.effects.append(.topic(.publish(validatorTopic, bytes))) }
            case .postpone(let message): postponed.append(message)
            case .resume: at(network.now) { self.resume() }
            case .discard(let id):
                if let bytes = unjudged[id]?.bytes { seen.remove(bytes) }
                context.effects.append(.topic(.judge(id, .ignore)))
            }
        }
        let (requests, next) = (driver.takeRequests(), driver.deadline.map { max($0, network.now) })
        for query in driver.takeQueries() {
            switch query {
            case .fetch(let hash, _, _, let replies): if replies { chain.fetch(hash) }
            case .cancelFetch(let hash): chain.cancelFetch(hash)
            case .transactions: at(network.now + Self.workTime) { self.notify(.listed([])) }
            // Twins must keep signing: they stand for a Byzantine validator.
            case .ownSignature: break
            }
        }
        host = consume driver
        var reaction = cause
        perform(context.effects, &reaction)
        for request in requests { chain.enqueue(request, &reaction) }
        if reaction != cause { observe(.reacted(reaction.value)) }
        guard next != deadline else { return }
        deadline = next
        guard let next else { return }
        at(next) {
            guard self.deadline == next else { return }
            self.deadline = nil
            self.call(.deadlineReached)
        }
    }

    private func perform(_ effects: [HostEffect<any Sendable>], _ reaction: inout Fingerprint) {
        // A broadcast is an effect for each peer.
        var direct: [(message: OutboundMessage, receivers: [Replica])] = []
        var published: [(Topic, [UInt8])] = []
        for effect in effects {
            switch effect {
            case .send(let connection, let message):
                guard let receiver = peers.index(of: connection).map({ network.replicas[$0] }) else { continue }
                if let last = direct.last?.message, last.id == message.id, last.payload == message.payload {
                    direct[direct.count - 1].receivers.append(receiver)
                } else {
                    direct.append((message, [receiver]))
                }
            case .topic(.publish(let topic, let bytes)): published.append((topic, bytes))
            default: perform(effect)
            }
        }
        var sent: [Transmission] = []
        for (message, receivers) in direct {
            guard let payload = message.rlp else { continue }
            let kind = network.names.kind(id: message.id, payload)
            sent.append(Transmission(.direct(message.id), payload, kind: kind, from: self))
            network.send(sent[sent.count - 1], to: receivers)
            reaction.add(kind)
        }
        for (topic, bytes) in published
        where topics.contains(topic) && bytes.count <= Self.maxTopicBytes && seen.insert(bytes).inserted {
            // A message that is sent both directly and on a topic has the same kind.
            let kind = sent.first { bytes.reversed().starts(with: $0.bytes.reversed()) }?.kind
            let transmission = Transmission(
                .topic(topic), bytes, kind: kind ?? MessageNames.kind(of: bytes), from: self)
            transmission.isCopy = kind != nil
            publish(transmission)
            reaction.add(transmission.kind)
        }
    }

    private func publish(_ transmission: Transmission) {
        let bytes = transmission.bytes
        network.send(
            transmission,
            to: network.replicas.filter {
                $0 !== self && $0.isRunning && !(transmission.isRelayed && $0.seen.contains(bytes))
            })
    }

    private func perform(_ effect: HostEffect<any Sendable>) {
        switch effect {
        case .run(let job): run(job)
        case .serve(let job): run(job.job(bytes: job.bytes))
        case .topic(.subscribe(let topic)): topics.insert(topic)
        case .topic(.unsubscribe(let topic)): topics.remove(topic)
        case .topic(.judge(let id, let verdict)):
            guard let transmission = unjudged.removeValue(forKey: id) else { return }
            observe(.judged(transmission, verdict))
            // The forger chooses only the first hop: a node that accepts a forgery relays it to all.
            guard verdict == .accept, transmission.forgery != nil, !transmission.isRelayed else { return }
            let relayed = Transmission(
                transmission.route, transmission.bytes, kind: transmission.kind, from: self, isRelayed: true)
            relayed.forgery = transmission.forgery
            publish(relayed)
        case .offence(let connection, let offence):
            guard let other = peers.index(of: connection) else { return }
            observe(.penalized(network.replicas[other], "for the offence \"\(offence.words)\""))
        case .disconnect(let connection, _):
            guard let other = peers.index(of: connection).map({ network.replicas[$0] }) else { return }
            at(network.now) { self.network.disconnect(self, other) }
            at(network.now + Self.reconnectionTime) { self.network.connect(self, other) }
        case .event(let event): observe(.emitted(event))
        default: break
        }
    }

    /// A job runs at its completion time, so a stop before then leaves nothing written.
    private func run(_ job: Job) {
        var end = network.now + Self.workTime
        if end < jobsStalled {
            stalledJobs += 1
            end = jobsStalled + .nanoseconds(100_000 - stalledJobs)
        }
        at(end) {
            job.work()
            self.call(.jobCompleted(ticket: job.ticket))
        }
    }
}

/// An instance's connections, keyed by the other instance's index.
struct PeerTable {
    private var connections: [Int: ConnectionID] = [:]
    private var indices: [ConnectionID: Int] = [:]

    func has(_ other: Replica) -> Bool { connections[other.index] != nil }

    /// Returns an unused id for an instance that isn't a peer.
    func connection(to other: Replica) -> ConnectionID { connections[other.index] ?? ConnectionID(rawValue: 0) }

    func index(of connection: ConnectionID) -> Int? { indices[connection] }

    mutating func add(_ other: Replica, as connection: ConnectionID) {
        (connections[other.index], indices[connection]) = (connection, other.index)
    }

    mutating func remove(_ other: Replica) -> ConnectionID? {
        guard let connection = connections.removeValue(forKey: other.index) else { return nil }
        indices[connection] = nil
        return connection
    }
}
