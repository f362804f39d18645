import StarlingBlocks
import StarlingSansIO
import StarlingStorage

extension ConsensusVerdict {
    /// A consensus's fault-free performance in virtual time, on links of 20 to 80 ms. Each job takes a millisecond.
    public struct Pace: Hashable, Sendable {
        /// The number of validators.
        public let validators: Int
        /// The number of blocks that were measured.
        public let blocks: Int
        /// The block interval at each validator; nil if there was no time for two blocks.
        public let interval: Percentiles?
        /// The time from building a block to its finality at each validator; nil if no block was finalized.
        public let finality: Percentiles?
        /// The number of messages and blocks that all validators together receive per block.
        public let messages: Int
        /// Their size before compression.
        public let bytes: Int
    }

    /// The median, 95th and 99th percentiles, and maximum of some durations.
    public struct Percentiles: Hashable, Sendable {
        /// The median.
        public let p50: Duration
        /// The 95th percentile.
        public let p95: Duration
        /// The 99th percentile.
        public let p99: Duration
        /// The longest.
        public let max: Duration

        init?(_ durations: [Duration]) {
            let sorted = durations.sorted()
            guard let last = sorted.last else { return nil }
            func percentile(_ percent: Int) -> Duration { sorted[(sorted.count * percent + 99) / 100 - 1] }
            (p50, p95, p99, max) = (percentile(50), percentile(95), percentile(99), last)
        }
    }
}

/// Measures a trial without faults.
struct PaceMeter {
    /// The build time of each block, keyed by its unique gas limit, because sealing may change the hash.
    private var built: [UInt64: Instant] = [:]
    private var heights: [(number: UInt64, since: Instant)]
    private var finals: [UInt64]
    private var intervals: [Duration] = []
    private var finalities: [Duration] = []
    private var sent = (messages: 0, bytes: 0)
    /// The cumulative traffic when the first validator reached each height.
    private var sentByHeight: [(messages: Int, bytes: Int)] = []

    private static let blocks: UInt64 = 100
    /// With many validators, the measurement stops after this many events, once all have this many blocks.
    private static let earlyStop = (steps: 200_000, blocks: UInt64(3))

    private init(validators: Int) {
        heights = Array(repeating: (0, .distantFuture), count: validators)
        finals = Array(repeating: 0, count: validators)
    }

    /// - Parameter isOver: whether to stop with what was measured so far.
    static func measure(
        _ engine: EngineUnderTest, validators: Int, needsFinality: Bool, until isOver: @escaping @Sendable () -> Bool
    ) -> (pace: ConsensusVerdict.Pace, outcome: Trial.Outcome) {
        let options = Trial.Options(needsFinality: needsFinality, blocks: blocks)
        let trial = Trial(Schedule(validators: validators), Committee(engine, validators: validators), options)
        let network = trial.network
        var meter = PaceMeter(validators: validators)
        network.latency = { one, other in
            var pair = Fingerprint("link")
            for index in [min(one.index, other.index), max(one.index, other.index), 0] { pair.add(index) }
            return .microseconds(20_000 + pair.value % 60_000)
        }
        trial.observer = { meter.note($1, at: $0) }
        trial.limits = (seconds: max(20, validators), steps: 500_000 + 200 * validators * validators)
        trial.shouldStop = {
            guard network.steps.isMultiple(of: 256) else { return false }
            if isOver() { return true }
            let least = (needsFinality ? meter.finals : meter.heights.map(\.number)).min() ?? 0
            return network.steps > earlyStop.steps && least >= earlyStop.blocks
        }
        let outcome = trial.run()
        return (meter.pace, outcome)
    }

    private mutating func note(_ observation: Observation, at replica: Replica) {
        let (now, index) = (replica.network.now, replica.index)
        switch observation {
        case .sent(let transmission, let fates):
            sent.messages += fates.count
            sent.bytes += fates.count * transmission.bytes.count
        case .built(let block): built[block.header.gasLimit] = now
        case .headMoved(let head, _) where head.number > heights[index].number:
            if heights[index].number > 0 { intervals.append(now - heights[index].since) }
            heights[index] = (head.number, now)
            while sentByHeight.count < head.number { sentByHeight.append(sent) }
        case .finalized(let block) where block.number > finals[index]:
            var header: Header? = block.header
            while let next = header, next.number > finals[index] {
                if let start = built[next.gasLimit] { finalities.append(now - start) }
                header = try? replica.chain.store.header(next.parentHash)
            }
            finals[index] = block.number
        default: break
        }
    }

    private var pace: ConsensusVerdict.Pace {
        let (first, last) = (sentByHeight.first ?? sent, sentByHeight.last ?? sent)
        let between = max(1, sentByHeight.count - 1)
        return ConsensusVerdict.Pace(
            validators: heights.count, blocks: Int(heights.map(\.number).min() ?? 0), interval: .init(intervals),
            finality: .init(finalities), messages: (last.messages - first.messages) / between,
            bytes: (last.bytes - first.bytes) / between)
    }
}
