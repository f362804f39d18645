import StarlingChain
import StarlingTesting
import Testing

@testable import starling_onion

/// A simulated mix network, with a log of every packet that a mix has released.
private final class MixNetwork {
    struct Hop {
        let from: Int
        /// Nil at the exit.
        let to: Int?
        let (arrived, left): (Instant, Instant)
    }

    let simulation = Simulation(seed: 1, crypto: .plain)
    let directory: [NodeContact]
    private(set) var hops: [Int: [Hop]] = [:]
    private(set) var exits: [[UInt8]: (node: Int, time: Instant)] = [:]
    private(set) var drops: [String] = []

    init(mixes: Int, running: Int? = nil) throws {
        directory = (0..<mixes).map { NodeContact(index: $0) }
        let indices = Dictionary(uniqueKeysWithValues: zip(directory.map(\.id), 0...))
        for index in 0..<(running ?? mixes) {
            let mix = Mix(key: DevAccounts.nodeKey(index), directory: directory)
            try simulation.add(hosts: [CapabilityConfiguration(mix)], trusting: directory.map(\.publicKey))
        }
        simulation.eventObserver = { [unowned self] node, event in
            guard let event = event.event(of: Mix.self) else { return }
            let now: Instant = simulation.now
            func log(_ from: NodeID, _ to: NodeID?, _ delay: Duration) {
                let hop = Hop(
                    from: indices[from] ?? -1, to: to.flatMap { indices[$0] }, arrived: now + (.zero - delay), left: now
                )
                hops[node.index, default: []].append(hop)
            }
            switch event {
            case .relayed(let from, let to, let delay): log(from, to, delay)
            case .exited(let transaction, let from, let delay):
                log(from, nil, delay)
                exits[transaction] = (node.index, now)
            case .dropped(let reason): drops.append(reason)
            }
        }
    }

    func send(_ transaction: [UInt8], from index: Int) {
        simulation.handle(.command(Mix.name, transaction), at: simulation.nodes[index])
    }

    /// The spies' guess for a transaction's sender. They know its exit and exit time, and otherwise use only their own logs.
    ///
    /// They trace the path backwards. A spy knows its predecessor. An honest mix most likely released the last packet that a spy gave
    /// it. Without such a packet, they guess the honest node whose packet reached a spy nearest to the expected time.
    func suspect(of transaction: [UInt8], spies: Set<Int>) -> Int? {
        guard var (node, time) = exits[transaction] else { return nil }
        let observed = spies.sorted().flatMap { spy in (hops[spy] ?? []).map { (spy: spy, hop: $0) } }
        var successor: Int?
        for position in (1...Mix.hops).reversed() {
            let (current, next) = (node, successor)
            let candidates = observed.filter {
                $0.hop.left <= time
                    && (spies.contains(current) ? $0.spy == current && $0.hop.to == next : $0.hop.to == current)
            }
            guard let (spy, hop) = candidates.max(by: { $0.hop.left < $1.hop.left }),
                time - hop.left < Mix.meanDelay * 4
            else {
                let expected = time.nanoseconds - Mix.meanDelay.nanoseconds * Int64(position)
                return observed.map(\.hop).filter { !spies.contains($0.from) }
                    .min { abs($0.arrived.nanoseconds - expected) < abs($1.arrived.nanoseconds - expected) }?.from
            }
            (node, time, successor) = spy == current ? (hop.from, hop.arrived, current) : (spy, hop.left, current)
        }
        return node
    }
}

@Suite("Examples/Onion: mixes", .timeLimit(.minutes(5)))
struct MixTests {
    /// Sends the same packet twice, and one from an old epoch.
    private struct Replayer: Capability {
        typealias Message = Mix.Message
        static let name = Mix.name

        mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            let now = node.unixTime.unixSeconds / Mix.epochSeconds
            for (index, epoch) in [(0, now), (0, now), (1, now - 2), (2, .max)] {
                let packet = SphinxPacket(
                    route: [(peer.publicKey, [9])], sessionKey: DevAccounts.key(index),
                    associatedData: Array("\(epoch)".utf8))
                if let packet { node.send(Message(epoch: epoch, packet: packet.bytes), to: peer) }
            }
        }

        mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {}
    }

    @Test func aTenthOfTheMixesIdentifyAtMostOneSenderInFifty() throws {
        let network = try MixNetwork(mixes: 200)
        var random = NodeRandom(seed: 1)
        let sent = (0..<1_000).map {
            (transaction: Array("tx \($0)".utf8), sender: Int.random(in: 20..<200, using: &random))
        }
        for (transaction, sender) in sent {
            network.send(transaction, from: sender)
            network.simulation.run(for: .milliseconds(50))
        }
        network.simulation.run(for: .seconds(180))
        #expect(network.exits.count == 1_000 && network.drops == [] && network.simulation.offences == [])

        func identified(spies: Range<Int>) -> Double {
            let honest = sent.filter { !spies.contains($0.sender) }
            let found = honest.count { network.suspect(of: $0.transaction, spies: Set(spies)) == $0.sender }
            return 100 * Double(found) / Double(honest.count)
        }
        let (tenth, most) = (identified(spies: 0..<20), identified(spies: 0..<160))
        print("onion: \(network.exits.count) delivered; 10% spies identify \(tenth)% of senders, 80% identify \(most)%")
        #expect(tenth <= 2)
        #expect(most > 30, "the tracing must find the third of the senders whose five hops are all spies")
    }

    @Test func resendingGetsPastDeadMixesWhoseDropsAreReported() throws {
        let network = try MixNetwork(mixes: 20, running: 18)
        let transactions = (0..<100).map { Array("tx \($0)".utf8) }
        var attempts = 0
        for _ in 0..<10 {
            for (index, transaction) in transactions.enumerated() where network.exits[transaction] == nil {
                network.send(transaction, from: index % 18)
                attempts += 1
            }
            network.simulation.run(for: .seconds(200))
        }
        #expect(network.exits.count >= 99 && attempts > 110)
        #expect(network.drops.count == attempts - network.exits.count)
    }

    @Test(arguments: [true, false]) func replayedExpiredAndStrangersPacketsAreDropped(isListed: Bool) throws {
        let network = try MixNetwork(mixes: isListed ? 2 : 1, running: 1)
        try network.simulation.add(hosts: [CapabilityConfiguration(Replayer())], peers: [network.directory[0]])
        network.simulation.run(for: .seconds(100))
        #expect(network.hops[0, default: []].count == (isListed ? 1 : 0) && network.drops.count == (isListed ? 3 : 4))
        #expect(network.simulation.offences == [])
    }

    @Test func theQueueAndTheTransactionSizeAreLimited() throws {
        let network = try MixNetwork(mixes: 6, running: 1)
        network.send([UInt8](repeating: 1, count: 1_006), from: 0)
        for _ in 0...Mix.maxHeld { network.send([UInt8](repeating: 1, count: 1_005), from: 0) }
        #expect(network.drops.map { $0.contains("already queued") } == [false, true])
    }
}
