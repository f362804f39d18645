import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The sending side of one topic on one connection. It pushes, announces or reports as lost every message of the log that the
/// neighbour isn't known to have.
struct NeighbourFeed: Sendable {
    private typealias Item = Topics2Message.Item

    /// The cost of unacknowledged announcements above which a neighbour counts as behind. It then gets no pushes, which
    /// would mostly be duplicates.
    private static let maxBacklog: Int = 64 << 10
    /// The number of reports that precede the messages in each flush, so that neither starves the other.
    private static let urgentReports: Int = 64

    let neighbour: Neighbour
    /// Whether the neighbour's subscription is at least as old as this node's.
    let isAsOld: Bool
    /// The size up to which the neighbour wants relayed messages pushed.
    var maxPushedBytes: Int = 0
    var reports: LossReports
    /// Whether the rest of the log is sent as soon as possible. Otherwise it waits for the next batch of announcements.
    var isDue: Bool = true

    /// The position of the next entry to send.
    private var cursor: Int
    /// The later positions whose messages the neighbour has.
    private var known: Set<Int> = []
    private var requested: Deque<MessageLog.Entry> = []
    private var requestedCost: Int = 0
    /// The bytes of the first requested message that were sent in parts.
    private var sentOffset: Int = 0
    /// The value of `ConnectionCredit.totalSent` after the last push of a message that this node published.
    private var pushedThroughOwn: Int = 0
    /// The number of messages that the neighbour may still request: announcements minus requests.
    private var requestable: Int = 0
    // The cumulative cost of announcements: all that were sent, those up to the last message that this node published,
    // and those that the neighbour has acknowledged.
    private var announced: Int = 0
    private var announcedThroughOwn: Int = 0
    private var acknowledged: Int = 0

    /// - Parameter missed: the reports of the messages before `cursor`.
    init(_ neighbour: Neighbour, cursor: Int, missed: [Topics2Message.Item], isAsOld: Bool, _ context: RouterContext) {
        self.isAsOld = isAsOld
        self.neighbour = neighbour
        self.cursor = cursor
        reports = LossReports(lastOmission: cursor > 0 ? context.now : nil)
        for item in missed { reports.append(item, context) }
    }

    /// Returns the delivery state of the messages that this node has published, which precede position `ownEnd` in the
    /// log.
    func flow(ownEnd: Int, _ context: RouterContext) -> TopicFlow {
        let backlog = announcedThroughOwn - acknowledged
        guard cursor >= ownEnd, backlog <= Self.maxBacklog else { return .congested }
        let returned = context.credits[neighbour.connection]?.totalReturned ?? 0
        return backlog > 0 || returned < pushedThroughOwn ? .sending : .idle
    }

    /// Records that the neighbour has the message at a position.
    mutating func skip(_ position: Int) {
        if position >= cursor { known.insert(position) }
        skipKnown()
    }

    /// Reports an entry as lost, unless the neighbour has it or knows of it. Call it in the order of the log.
    mutating func abandon(_ id: TopicMessageID, at position: Int, _ context: RouterContext) {
        guard position == cursor else { return }
        reports.append(Item(id, 1), context)
        advance()
    }

    mutating func abandonAll(_ log: MessageLog, _ context: RouterContext) {
        while cursor < log.end { abandon(log[cursor].id, at: cursor, context) }
    }

    mutating func receivedAck(announced cost: Int, reports count: Int) {
        acknowledged = min(announced, acknowledged + cost)
        reports.acknowledged(count)
    }

    mutating func receivedWant(_ ids: [TopicMessageID], _ log: MessageLog, _ context: inout RouterContext) {
        var gone: [TopicMessageID] = []
        for id in ids {
            guard requestable > 0, requestedCost < FlowLimits.maxRequested else {
                return context.offences.append((.protocolBreach, neighbour.connection))
            }
            requestable -= 1
            if let position = log.position(of: id) {
                requested.append(log[position])
                requestedCost += log[position].cost
            } else {
                gone.append(id)
            }
        }
        if !gone.isEmpty { context.send(.gone(gone), to: neighbour) }
    }

    /// Sends what the connection's credit allows.
    mutating func flush(_ log: MessageLog, _ context: inout RouterContext) {
        sendReports(upTo: Self.urgentReports, &context)
        sendRequested(&context)
        if isDue { sendLog(log, &context) }
        while sendReports(upTo: FlowLimits.maxItems, &context) {}
    }

    /// Sends the requested messages. One that exceeds the free window is sent in parts, because as a single frame it
    /// could block a slow link for longer than the request and connection timeouts.
    private mutating func sendRequested(_ context: inout RouterContext) {
        let window = context.window(of: neighbour.connection)
        // A much older message could circulate again, because other nodes forget its ID.
        let maxAge = neighbour.peer.scaled(.seconds(45))
        var gone: [TopicMessageID] = []
        while context.credit(of: neighbour.connection) > 0, let entry = requested.first {
            if sentOffset == 0, context.now - entry.time > maxAge {
                gone.append(entry.id)
            } else if sentOffset == 0, entry.cost <= max(window / 4, context.credit(of: neighbour.connection)) {
                context.send(.publish(entry.bytes, isValidated: entry.isValidated), to: neighbour)
            } else {
                let bytes = entry.bytes[sentOffset...].prefix(window / 4)
                context.send(
                    .part(bytes, offset: sentOffset, total: entry.bytes.count, isValidated: entry.isValidated),
                    to: neighbour)
                sentOffset = bytes.endIndex % entry.bytes.count
            }
            if sentOffset == 0 { requestedCost -= requested.removeFirst().cost }
        }
        if !gone.isEmpty { context.send(.gone(gone), to: neighbour) }
    }

    private mutating func sendLog(_ log: MessageLog, _ context: inout RouterContext) {
        var items: [Item] = []
        while cursor < log.end, context.credit(of: neighbour.connection) > items.count * FlowLimits.itemCost {
            let entry = log[cursor]
            if pushes(entry, context) {
                if !items.isEmpty { context.send(.have(exchange(&items, with: [])), to: neighbour) }
                context.send(.publish(entry.bytes, isValidated: entry.isValidated), to: neighbour)
                if entry.isOwn { pushedThroughOwn = context.credits[neighbour.connection]?.totalSent ?? 0 }
            } else {
                guard announced - acknowledged < FlowLimits.maxAnnounced else { break }
                announced += entry.cost
                requestable += 1
                if entry.isOwn { announcedThroughOwn = announced }
                items.append(Item(entry.id, entry.bytes.count))
                if items.count == FlowLimits.maxItems { context.send(.have(exchange(&items, with: [])), to: neighbour) }
            }
            advance()
        }
        if !items.isEmpty { context.send(.have(items), to: neighbour) }
        isDue = cursor < log.end
    }

    /// Whether to push an entry instead of announcing it. An entry older than the target delay is only announced,
    /// because it has probably reached the neighbour by another path.
    private func pushes(_ entry: MessageLog.Entry, _ context: RouterContext) -> Bool {
        guard entry.isOwn || maxPushedBytes >= max(1, entry.bytes.count), context.mayPush, !entry.isInPieces,
            entry.cost <= context.window(of: neighbour.connection),
            context.now - entry.time <= context.targetDelay(of: neighbour.connection)
        else { return false }
        return (entry.isOwn ? announcedThroughOwn : announced) - acknowledged <= Self.maxBacklog
    }

    /// Sends up to `limit` loss reports, and returns whether it sent any.
    @discardableResult
    private mutating func sendReports(upTo limit: Int, _ context: inout RouterContext) -> Bool {
        let items = reports.take(upTo: min(limit, context.credit(of: neighbour.connection) / FlowLimits.itemCost))
        if !items.isEmpty { context.send(.lost(items), to: neighbour) }
        return !items.isEmpty
    }

    private mutating func advance() {
        cursor += 1
        skipKnown()
    }

    private mutating func skipKnown() { while known.remove(cursor) != nil { cursor += 1 } }
}
