import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The receiving side of one topic on one connection: what the neighbour has announced or reported, and the requests to it.
struct MessageSource: Sendable {
    private static let minWindow: Int = 4 << 10
    /// The resolved cost at which an Ack is sent at once: half of the backlog at which the neighbour stops pushing.
    private static let ackBatch: Int = 32 << 10
    /// Twice the number of announcements that can be unacknowledged.
    private static let maxCandidates: Int = 2 * FlowLimits.maxAnnounced / FlowLimits.cost(0)

    let neighbour: Neighbour
    /// The costs of the announced messages that this node lacks.
    private(set) var offers: [TopicMessageID: Int] = [:]
    /// The loss reports that aren't settled.
    private var reports: Set<TopicMessageID> = []
    /// The maximum cost of pending requests. It grows with prompt responses, so it also ranks the sources.
    private(set) var window: Int = 32 << 10

    /// The offers that are ready to be requested. Some may be obsolete.
    private var candidates: Deque<TopicMessageID> = []
    private var requests: [TopicMessageID: (cost: Int, time: Instant)] = [:]
    private var requestedCost: Int = 0
    /// Whether a request is overdue. Nothing more is requested until the neighbour responds.
    private var isStalled: Bool = false
    /// The beginning of the message that is arriving in parts.
    private var partial: [UInt8] = []
    private var unacknowledged: (announced: Int, reports: Int) = (0, 0)
    /// The part of `unacknowledged` that the next Ack covers.
    private var resolved: (announced: Int, reports: Int) = (0, 0)

    init(_ neighbour: Neighbour) { self.neighbour = neighbour }

    var owesAck: Bool { resolved != (0, 0) }

    /// Records an announcement, and returns false if it exceeds a limit.
    mutating func announced(_ item: Topics2Message.Item, isNeeded: Bool) -> Bool {
        guard unacknowledged.announced < FlowLimits.maxAnnounced, item.amount <= FlowLimits.maxMessageBytes else {
            return false
        }
        let cost = FlowLimits.cost(item.amount)
        unacknowledged.announced += cost
        if isNeeded { offers[item.id] = cost } else { resolved.announced += cost }
        return true
    }

    /// Records a loss report, and returns false if it exceeds the limit.
    mutating func reported(_ id: TopicMessageID, isNeeded: Bool) -> Bool {
        guard unacknowledged.reports < FlowLimits.maxReports else { return false }
        unacknowledged.reports += 1
        if !isNeeded || !reports.insert(id).inserted { resolved.reports += 1 }
        return true
    }

    /// Stops tracking a message's announcement and report.
    mutating func resolve(_ id: TopicMessageID) {
        resolved.announced += offers.removeValue(forKey: id) ?? 0
        if reports.remove(id) != nil { resolved.reports += 1 }
    }

    mutating func addCandidate(_ id: TopicMessageID, isUrgent: Bool) {
        if candidates.count >= Self.maxCandidates {
            var remaining = Set(offers.keys)
            candidates = Deque(candidates.filter { remaining.remove($0) != nil })
        }
        if isUrgent { candidates.prepend(id) } else { candidates.append(id) }
    }

    /// Requests the candidates that `claim` confirms, as far as the window allows.
    mutating func request(_ context: inout RouterContext, claim: (TopicMessageID) -> Bool) {
        var ids: [TopicMessageID] = []
        while hasRoom(within: window), let id = candidates.popFirst() {
            guard let cost = offers[id], requests[id] == nil, claim(id) else { continue }
            requests[id] = (cost, context.now)
            requestedCost += cost
            ids.append(id)
        }
        if !ids.isEmpty { context.send(.want(ids), to: neighbour) }
    }

    /// Whether enough of the window is free to be worth a Want.
    var isReady: Bool { !candidates.isEmpty && hasRoom(within: window / 4 * 3) }

    /// Whether another request fits. Two requests are allowed even if they exceed the window, to keep a slow link busy.
    private func hasRoom(within limit: Int) -> Bool {
        !isStalled && requestedCost < (requests.count < 2 ? FlowLimits.maxRequested : limit)
    }

    /// Ends a request, and returns its duration; nil if there is none.
    ///
    /// - Parameter isGone: whether the response was Gone. That widens the window, so that later requests arrive before
    ///   the neighbour's messages expire.
    mutating func responded(_ id: TopicMessageID, isGone: Bool = false, _ context: RouterContext) -> Duration? {
        guard let request = requests.removeValue(forKey: id) else { return nil }
        requestedCost -= request.cost
        isStalled = false
        let latency = context.now - request.time
        let change =
            isGone || latency <= context.targetDelay(of: neighbour.connection) ? request.cost : -request.cost / 2
        window = min(FlowLimits.maxRequested, max(Self.minWindow, window + change))
        return latency
    }

    /// Adds a part, and returns the message once it is complete. Parts from before a new subscription may not fit, and are dropped.
    mutating func assemble(_ bytes: ArraySlice<UInt8>, offset: Int, total: Int) -> [UInt8]? {
        if offset != partial.count { partial = [] }
        guard offset == partial.count, !requests.isEmpty else { return nil }
        partial += bytes
        return partial.count == total ? exchange(&partial, with: []) : nil
    }

    mutating func markOverdue(_ id: TopicMessageID) { if requests[id] != nil { isStalled = true } }

    mutating func acknowledge(isDue: Bool, _ context: inout RouterContext) {
        let isWorthwhile = resolved.announced >= Self.ackBatch || resolved.reports >= FlowLimits.maxReports / 8
        guard isWorthwhile || isDue && owesAck else { return }
        context.send(.ack(announced: resolved.announced, reports: resolved.reports), to: neighbour)
        unacknowledged.announced -= resolved.announced
        unacknowledged.reports -= resolved.reports
        resolved = (0, 0)
    }
}
