import Chain
import Execution
import Primitives
import SansIO

/// What a node keeps for one connection of its consensus program. The program gets one event at a time, and the next one when
/// the requests of its answer have been carried out.
///
///     new -> loaded -> idle <-> asked
struct ProgramLife: Sendable {
    enum State: Sendable {
        /// The record isn't loaded yet.
        case new
        /// The program is to be told that it has started.
        case loaded(ProgramRecord)
        case idle
        /// The program has an event, and hasn't answered.
        case asked
    }

    private static let maxListed: Int = 8_192
    private static let maxTimers = 64
    /// Messages leave half of the queue to the events that must not be lost.
    private static let maxMessages = 2048
    private static let maxMessageBytes = 16 << 20

    var state = State.new
    /// When the program got its last event.
    private(set) var told = Instant(nanoseconds: 0)
    /// What is left of its last answer.
    var requests: ArraySlice<ProgramRequest> = []
    /// The names of the events that it doesn't want.
    var muted: [String] = []
    /// Whether the pool has got transactions of which it doesn't know.
    var hasNewTransactions = false
    /// A change of the validators, which precedes all other events.
    var newValidators: ProgramEvent?
    /// The transactions of the last `pool` event.
    private(set) var listed: [Hash32: Transaction] = [:]
    /// Those of the next one.
    var listing: [RecoveredTransaction]?
    /// The blocks that it has asked to fetch.
    var fetching: Set<Hash32> = []
    private var timers = DeadlineHeap<String>()
    private var events = BoundedQueue<ProgramEvent>(maxCount: 2 * Self.maxMessages)

    /// Whether the program has been told of the chain.
    var hasStarted: Bool {
        switch state {
        case .new, .loaded: false
        case .idle, .asked: true
        }
    }

    var nextTimer: Instant? { timers.next }

    /// - Throws: if the program is too far behind.
    mutating func append(_ event: ProgramEvent) throws(ProgramFault) {
        guard muted.contains(event.name) || events.append(event) else {
            throw ProgramFault("it is \(events.count) events behind")
        }
    }

    /// A message for which there is no room is lost, as it may be on its way.
    mutating func append(_ message: ProgramMessage, bytes: Int) {
        guard events.count < Self.maxMessages, events.bytes + bytes <= Self.maxMessageBytes else { return }
        let event = ProgramEvent.message(message)
        if !muted.contains(event.name) { _ = events.append(event, bytes: bytes) }
    }

    mutating func setTimer(_ name: String, after: Duration?) throws(ProgramFault) {
        timers.set(name, to: after.map { told + $0 })
        guard timers.count <= Self.maxTimers else { throw ProgramFault("it has more than \(Self.maxTimers) timers") }
    }

    /// Timers precede messages, and don't wait in the queue: so a flood doesn't delay them, and one that was cancelled never runs out.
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
