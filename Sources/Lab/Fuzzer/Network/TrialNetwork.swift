import StarlingBlocks
import StarlingDevP2P
package import StarlingSansIO
import StarlingStorage
import StarlingVirtualNetwork

/// A network of consensus engines on virtual links, without full nodes. Each has its own chain, with the production
/// rules, importer and block builder (`Replica`).
///
/// The network is a full mesh. A topic message goes directly to all subscribers. A new block goes to all instances that
/// lack it, and all announce their heads every second. Missing ancestors are fetched from the sender.
package final class TrialNetwork {
    package let committee: Committee
    /// The validators in the order of their addresses, then their twins.
    package private(set) var replicas: [Replica] = []
    package private(set) var now: Instant
    /// The number of events so far.
    private(set) var steps = 0

    /// Decides whether a transmission reaches a receiver.
    package var fate: (Transmission, Replica) -> Fate = { _, _ in .arrives }
    package var observer: (Replica, Observation) -> Void = { _, _ in }
    /// The time that a transmission takes from one instance to another.
    var latency: (Replica, Replica) -> Duration = { _, _ in .milliseconds(10) }
    var names: MessageNames

    private let start: Instant
    private var queue = EventQueue<() -> Void>()
    /// The pairs of instances, by index, between which a direct message was lost.
    private var broken: Set<[Int]> = []
    private var connections: UInt64 = 0
    private var builds: UInt64 = 0

    /// - Parameters:
    ///   - faulty: the indices of validators.
    ///   - doubled: the validators that also run as twins.
    package init(_ committee: Committee, faulty: [Int] = [], doubled: [Int] = [], seed: UInt64 = 0) {
        self.committee = committee
        start = Instant(unixSeconds: committee.genesis.timestamp)
        now = start
        names = MessageNames(committee.engine.plugin)
        for (index, validator) in (Array(committee.keys.indices) + doubled).enumerated() {
            replicas.append(
                Replica(index, of: validator, isHonest: !faulty.contains(validator), seed: seed, in: self))
        }
    }

    /// Starts all instances.
    package func begin() {
        for replica in replicas { replica.start() }
        after(.milliseconds(500)) { self.announceHeads() }
    }

    /// Releases the pending events and callbacks, which retain the network.
    package func end() {
        queue = EventQueue()
        (fate, observer) = ({ _, _ in .lost }, { _, _ in })
        for replica in replicas { replica.release() }
    }

    // MARK: Time

    /// The milliseconds since the genesis.
    var elapsed: Int { Int((now.nanoseconds - start.nanoseconds) / 1_000_000) }

    /// Converts milliseconds since the genesis to an instant.
    func moment(_ milliseconds: Int) -> Instant { start + .milliseconds(milliseconds) }

    func at(_ moment: Instant, _ event: @escaping () -> Void) { queue.insert(event, at: max(now, moment)) }

    func after(_ delay: Duration, _ event: @escaping () -> Void) { at(now + delay, event) }

    /// Runs the network for a span of virtual time, or until a condition holds, which is checked after each event.
    ///
    /// - Returns: whether the condition holds.
    @discardableResult
    package func run(for duration: Duration, until condition: () -> Bool = { false }) -> Bool {
        let end = now + duration
        while let next = queue.nextMoment, next <= end, let (moment, event) = queue.next() {
            now = moment
            steps += 1
            event()
            if condition() { return true }
        }
        now = end
        return condition()
    }

    // MARK: Connections

    /// Connects two running instances, unless they are already peers.
    func connect(_ one: Replica, _ other: Replica) {
        guard one.isRunning, other.isRunning, one !== other, !one.peers.has(other) else { return }
        connections += 1
        one.peers.add(other, as: ConnectionID(rawValue: connections))
        other.peers.add(one, as: ConnectionID(rawValue: connections))
        one.joined(other)
        other.joined(one)
    }

    func disconnect(_ one: Replica, _ other: Replica) {
        one.left(other)
        other.left(one)
    }

    /// Reconnects each pair of instances that lost a direct message, because TCP loses data only when the connection
    /// breaks.
    package func reconnect() {
        for pair in broken.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            disconnect(replicas[pair[0]], replicas[pair[1]])
            connect(replicas[pair[0]], replicas[pair[1]])
        }
        broken = []
    }

    // MARK: Transmissions

    func send(_ transmission: Transmission, to receivers: [Replica]) {
        guard !receivers.isEmpty else { return }
        let sender = transmission.sender
        let fates = receivers.map { (receiver: $0, fate: fate(transmission, $0)) }
        for (receiver, fate) in fates {
            switch (fate, transmission.route) {
            case (.lost, .direct):
                broken.insert([min(sender.index, receiver.index), max(sender.index, receiver.index)])
            case (.lost, _): break
            case (.held(let moment), _): deliver(transmission, to: receiver, at: moment, isLate: true)
            case (.arrives, let route):
                if case .block(let block) = route { receiver.chain.expect(block.hash) }
                deliver(transmission, to: receiver, at: now + latency(sender, receiver))
            }
        }
        observer(sender, .sent(transmission, fates))
    }

    /// Delivers a transmission to an instance, bypassing `fate`.
    package func deliver(_ transmission: Transmission, to receiver: Replica, at moment: Instant, isLate: Bool = false) {
        at(moment) {
            guard receiver.isRunning else { return }
            if isLate { self.observer(receiver, .arrivedLate(transmission)) }
            receiver.receive(transmission)
        }
    }

    /// Sends a block to all that lack it.
    func relay(_ block: Block, from sender: Replica, isRelayed: Bool) {
        let hash = block.hash
        send(
            Transmission(.block(block), kind: "block", from: sender, isRelayed: isRelayed),
            to: replicas.filter { $0 !== sender && $0.isRunning && !$0.chain.expects(hash) })
    }

    private func announceHeads() {
        for replica in replicas where replica.isRunning {
            let hash = replica.chain.head.hash
            guard replicas.contains(where: { $0.isRunning && !$0.chain.expects(hash) }),
                let block = try? replica.chain.store.block(hash)
            else { continue }
            relay(block, from: replica, isRelayed: true)
        }
        after(.seconds(1)) { self.announceHeads() }
    }

    /// Returns a new gas limit for each block, so that no two blocks are equal, as if the pools changed constantly.
    func nextGasLimit() -> UInt64 {
        builds += 1
        return committee.genesis.gasLimit + builds % 10_000
    }
}
