import StarlingSansIO
import StarlingSimulator
import StarlingStorage

/// Injects the faults of a schedule into a trial's network.
final class FaultInjector {
    private(set) var forger: Forger
    private(set) var schedule: Schedule
    /// The adaptive adversary, if any, which adds faults to the schedule during the run.
    var tug: TugOfWar?

    private unowned let network: TrialNetwork
    /// The number of messages that each fault has forged, by its index.
    private var forged: [Int]
    /// For each instance, the number of active faults that keep it down.
    private var outages: [Int]
    /// The most recent blocks, which the forger can substitute into messages.
    private var blocks: [ChainHead] = []

    /// The maximum number of messages that one fault forges.
    private static let maxForgeries = 16

    init(_ schedule: Schedule, _ network: TrialNetwork, _ signatures: TrialSignatures) {
        (self.schedule, self.network) = (schedule, network)
        forger = Forger(network.committee, signatures)
        forged = schedule.faults.map { _ in 0 }
        outages = network.replicas.map { _ in 0 }
        for fault in schedule.faults where !fault.action.affectsMessages { prepare(fault) }
    }

    private func end(of fault: Fault) -> Instant { network.moment(min(fault.time.upperBound, schedule.healing)) }

    // MARK: Nodes

    private func prepare(_ fault: Fault) {
        for replica in network.replicas
        where fault.to.contains(replica.member) && fault.time.lowerBound < schedule.healing {
            // With the offset, the fault begins after a message has arrived, but before a job that it started
            // completes.
            network.at(network.moment(fault.time.lowerBound) + .microseconds(500)) { self.begin(fault, replica) }
        }
    }

    private func begin(_ fault: Fault, _ replica: Replica) {
        let end = end(of: fault)
        switch fault.action {
        case .crash, .power, .wipe:
            outages[replica.index] += 1
            replica.stop()
            if fault.action == .power { replica.disk.loseUnsynced() }
            if fault.action == .wipe { replica.disk = SimulatedDisk() }
            replica.observe(
                .suffered(fault.action == .crash ? "stops" : fault.action == .power ? "loses power" : "loses its disk"))
            network.at(end + .microseconds(-250)) {
                self.outages[replica.index] -= 1
                guard self.outages[replica.index] == 0 else { return }
                replica.observe(.suffered("restarts"))
                replica.start()
            }
        case .skew(let offset):
            replica.observe(.suffered("its clock is set \(offset < 0 ? "back" : "ahead")"))
            replica.moveClock(by: .milliseconds(offset))
            network.at(end) {
                replica.observe(.suffered("its clock is corrected"))
                replica.moveClock(by: .milliseconds(-offset))
            }
        case .slowJobs: replica.jobsStalled = max(replica.jobsStalled, end)
        case .slowChain: replica.chain.stalled = max(replica.chain.stalled, end)
        case .lose, .hold, .replay, .forge: break
        }
    }

    // MARK: Messages

    func fate(of transmission: Transmission, _ receiver: Replica) -> Fate {
        let now = network.elapsed
        guard now < schedule.healing else { return .arrives }
        if let fault = tug?.decide(from: transmission.sender.member, to: receiver.member, at: now, in: &schedule) {
            prepare(fault)
        }
        var held: Instant?
        for fault in schedule.faults
        where (fault.action == .lose || fault.action == .hold) && fault.affects(transmission, at: now)
            && fault.separates(transmission.sender.member, from: receiver.member)
        {
            guard fault.action == .hold else { return .lost }
            held = max(held ?? network.now, end(of: fault))
        }
        return held.map { .held(until: $0 + network.latency(transmission.sender, receiver)) } ?? .arrives
    }

    func note(_ observation: Observation) {
        switch observation {
        case .stored(let block, _):
            if !blocks.contains(where: { $0.hash == block.hash }) { blocks = blocks.suffix(5) + [block] }
        case .sent(let transmission, _) where transmission.forgery == nil && !transmission.isRelayed:
            let now = network.elapsed
            guard now < schedule.healing else { return }
            for (index, fault) in schedule.faults.enumerated() where fault.affects(transmission, at: now) {
                if fault.action == .replay { replay(transmission, fault) }
                if case .forge(let options) = fault.action { forge(transmission, fault, index, options) }
            }
        default: break
        }
    }

    private func replay(_ transmission: Transmission, _ fault: Fault) {
        for receiver in network.replicas
        where receiver !== transmission.sender && fault.separates(transmission.sender.member, from: receiver.member) {
            let moment = end(of: fault) + network.latency(transmission.sender, receiver)
            network.deliver(transmission, to: receiver, at: moment, isLate: true)
        }
    }

    private func forge(_ original: Transmission, _ fault: Fault, _ index: Int, _ options: Fault.ForgeryOptions) {
        let sender = original.sender
        guard forged[index] < Self.maxForgeries,
            let faulty = sender.isHonest ? network.replicas.first(where: { !$0.isHonest }) : sender
        else { return }
        let random = NodeRandom(seed: UInt64(options.seed), stream: UInt64(network.elapsed << 8 + sender.index))
        forged[index] += 1
        let receivers = network.replicas.filter { $0 !== faulty && $0.isRunning && fault.to.contains($0.member) }
        let moment = network.now + .milliseconds(options.isLate ? 15 : 5)
        for forgery in forger.forge(original, options, by: faulty, blocks: blocks, random: random) {
            faulty.observe(.sent(forgery, receivers.map { ($0, .arrives) }))
            for receiver in receivers { network.deliver(forgery, to: receiver, at: moment) }
        }
    }
}
