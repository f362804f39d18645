import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import StarlingSansIO

/// One session of a consensus plugin, from its connection to its end. The plugin gets one event at a time, and the next
/// one once the requests in its response have been performed.
///
///     new -> loaded -> idle <-> asked
struct ProgramLife: Sendable {
    enum State: Sendable {
        /// The record isn't loaded yet.
        case new
        /// The record is loaded, and the `started` event is next.
        case loaded(ProgramRecord)
        case idle
        /// The plugin has received an event, and hasn't responded yet.
        case asked
    }

    /// The maximum number of events that one call sends through a `ProgramLink`. Only a plugin in a loop exceeds it, for example
    /// one that repeats each failed request.
    static let maxTurns: Int = 10_000
    private static let maxListed: Int = 8_192
    private static let maxTimers = 64
    /// Messages may fill only half of the queue. The rest is reserved for events that must not be lost.
    private static let maxMessages = 2048
    private static let maxMessageBytes = 16 << 20

    var state = State.new
    /// When the plugin got its last event.
    private(set) var told = Instant(nanoseconds: 0)
    /// The requests of its last response that haven't been performed yet.
    var requests: ArraySlice<ProgramRequest> = []
    /// The names of the events that it doesn't want.
    var muted: [String] = []
    /// Whether the pool has new transactions that the plugin hasn't been notified of.
    var hasNewTransactions = false
    /// A change of the validators, which precedes all other events.
    var newValidators: ProgramEvent?
    /// The transactions of the last `pool` event.
    private(set) var listed: [Hash32: Transaction] = [:]
    /// The transactions for the next `pool` event.
    var listing: [RecoveredTransaction]?
    /// The number of its pending fetches of each block. One event ends them all.
    var fetching: [Hash32: Int] = [:]
    private var timers = DeadlineHeap<String>()
    private var events = BoundedQueue<ProgramEvent>(maxCount: 2 * Self.maxMessages)

    mutating func answered(with requests: [ProgramRequest]) {
        self.requests = requests[...]
        state = .idle
    }

    /// Whether the plugin has received the `started` event.
    var hasStarted: Bool {
        switch state {
        case .new, .loaded: false
        case .idle, .asked: true
        }
    }

    var nextTimer: Instant? { timers.next }

    /// - Throws: if the plugin is too many events behind.
    mutating func append(_ event: ProgramEvent) throws(ProgramFault) {
        guard muted.contains(event.name) || events.append(event) else {
            throw ProgramFault("it is \(events.count) events behind")
        }
    }

    /// Queues a validator's message. At capacity it is dropped, just as the network may lose it.
    mutating func append(_ message: ProgramMessage, bytes: Int) {
        guard events.count < Self.maxMessages, events.bytes + bytes <= Self.maxMessageBytes else { return }
        let event = ProgramEvent.message(message)
        if !muted.contains(event.name) { _ = events.append(event, bytes: bytes) }
    }

    /// Records the end of one fetch, and returns whether the plugin is due its result.
    mutating func endFetch(of hash: Hash32, isStored: Bool) -> Bool {
        guard let pending = fetching[hash] else { return false }
        fetching[hash] = isStored || pending == 1 ? nil : pending - 1
        return fetching[hash] == nil
    }

    mutating func setTimer(_ name: String, after: Duration?) throws(ProgramFault) {
        timers.set(name, to: after.map { told + $0 })
        guard timers.count <= Self.maxTimers else { throw ProgramFault("it has more than \(Self.maxTimers) timers") }
    }

    /// Removes and returns the next event. Timers precede messages and bypass the queue, so a flood doesn't delay them,
    /// and a cancelled timer never fires.
    mutating func nextEvent(now: Instant) -> ProgramEvent? {
        if let event = newValidators.take(), !muted.contains(event.name) { return event }
        if let listing = listing.take()?.prefix(Self.maxListed), !muted.contains("pool") {
            listed = Dictionary(listing.map { ($0.transaction.hash, $0.transaction) }) { first, _ in first }
            return .pool(listing)
        }
        while let name = timers.popDue(now) {
            if !muted.contains("timer") { return .timer(name) }
        }
        while let event = events.popFirst() {
            if !muted.contains(event.name) { return event }
        }
        defer { hasNewTransactions = false }
        return hasNewTransactions && !muted.contains(ProgramEvent.transactions.name) ? .transactions : nil
    }

    mutating func asked(at now: Instant) { (state, told) = (.asked, now) }
}
