import StarlingEthCrypto
public import StarlingPrimitives
public import StarlingSansIO

/// A running hash over all events of a simulation: two runs are identical if their traces are.
///
/// After every `interval` events the trace stores a checkpoint. If two runs differ, the first differing checkpoint
/// identifies the interval. Rerunning with `Simulation.record` for that interval then shows the event.
public struct Trace: Sendable {
    /// The hash after `count` events.
    public struct Checkpoint: Sendable, Hashable {
        /// The number of events so far.
        public let count: UInt64
        /// The virtual time.
        public let moment: Instant
        /// The hash of all events so far.
        public let hash: Hash32

        public init(count: UInt64, moment: Instant, hash: Hash32) {
            self.count = count
            self.moment = moment
            self.hash = hash
        }
    }

    /// A recorded event.
    public struct Record: Sendable, Hashable {
        /// The number of the event, counted from 1.
        public let number: UInt64
        /// The virtual time.
        public let moment: Instant
        /// The index of the node.
        public let node: Int
        /// The kind: 1 a datagram, 2 bytes of a connection, 3 the end of a connection, 4 its start, 5 a crash, 6 a
        /// start of a node, 7 an input of BitTorrent or its DHT.
        public let kind: UInt8
        /// The number of bytes hashed for the event.
        public let byteCount: Int
        /// The hash of these bytes.
        public let hash: Hash32
    }

    /// The number of events between checkpoints.
    public static let interval: UInt64 = 4096

    private var state = Keccak256()
    /// The number of events so far.
    public private(set) var count: UInt64 = 0
    /// The checkpoints so far.
    public private(set) var checkpoints: [Checkpoint] = []
    /// The numbers of the events to record.
    public internal(set) var recorded: Range<UInt64> = 0..<0
    /// The recorded events.
    public private(set) var records: [Record] = []

    public init() {}

    /// The hash of all events so far.
    public var hash: Hash32 { state.digest() }

    /// An event at a node. The node's lane hashes the payload, so that hashing runs in parallel.
    struct Event {
        /// The raw values are those of `Record.kind`.
        enum Kind: UInt8 { case datagram = 1, bytes, closed, connected, crashed, restarted, socket }

        let kind: UInt8
        let byteCount: Int
        let hash: Hash32

        init(_ kind: Kind, _ bytes: [UInt8] = []) {
            self.kind = kind.rawValue
            byteCount = bytes.count
            hash = Keccak256.hash(bytes)
        }
    }

    mutating func add(_ event: Event, at now: Instant, node: Int) {
        count += 1
        var record = (now.nanoseconds.bigEndian, UInt32(node).bigEndian, UInt32(event.kind).bigEndian, event.hash)
        withUnsafeBytes(of: &record) { state.update($0) }
        if recorded.contains(count) {
            records.append(
                Record(
                    number: count, moment: now, node: node, kind: event.kind, byteCount: event.byteCount,
                    hash: event.hash))
        }
        if count % Self.interval == 0 { checkpoints.append(Checkpoint(count: count, moment: now, hash: hash)) }
    }

    /// The range of events that contains the first difference between two runs; nil if their common checkpoints are
    /// equal.
    public static func firstDifference(_ left: [Checkpoint], _ right: [Checkpoint]) -> Range<UInt64>? {
        // All hashes after a difference differ, so a binary search finds it.
        var low = 0
        var high = min(left.count, right.count)
        guard high > 0, left[high - 1].hash != right[high - 1].hash else { return nil }
        while low < high {
            let middle = (low + high) / 2
            if left[middle].hash == right[middle].hash { low = middle + 1 } else { high = middle }
        }
        let end = left[low].count
        return end - interval + 1..<end + 1
    }
}
