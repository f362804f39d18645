import StarlingDevP2P
import StarlingSansIO

/// The messages of a topic that this node has heard of and lacks. Each one either arrives or becomes a `Loss`.
struct MessageFetcher: Sendable {
    typealias Item = Topics2Message.Item

    struct Loss: Sendable {
        let report: Item
        /// The neighbours that already know of the message.
        let informed: [ConnectionID]
    }

    private struct Missing: Sendable {
        let since: Instant
        /// The number of messages that the entry stands for: 1, 0 for a witness, or the count of a gap (`LossReports`).
        var count: Int = 1
        /// The smallest announced size, so that a false announcement can't lengthen the timeouts.
        var bytes: Int = FlowLimits.maxMessageBytes
        /// The neighbours that can still deliver it.
        var announcers: [ConnectionID] = []
        /// The neighbours that have announced or reported it.
        var informed: [ConnectionID] = []
        /// The number of further announcers to ask now.
        var openRequests: Int = 0
        var retries: Int = 0
        var isRequested: Bool = false
    }

    /// How long a push may take to overtake an announcement.
    private static let requestDelay: Duration = .milliseconds(50)
    /// How long another neighbour may take to offer a message that was reported as lost.
    private static let lossDelay: Duration = .seconds(2)
    private static let retryDelays: ClosedRange<Duration> = .milliseconds(500) ... .seconds(8)
    /// The transfer rate that a retry allows for.
    private static let expectedBytesPerSecond: Double = 512 * 1_024
    private static let ackDelay: Duration = .milliseconds(500)
    /// The number of missing messages above which one without announcers counts as lost at once, without `lossDelay`.
    /// This bounds the entries that no neighbour's flow control limits.
    private static let maxMissing: Int = 65_536

    private let timeoutScale: Int
    private var sources: [ConnectionID: MessageSource] = [:]
    /// The sources that may have a Want or an Ack to send.
    private var changed: Set<ConnectionID> = []
    private var missing: [TopicMessageID: Missing] = [:]
    private var deadlines = DeadlineHeap<TopicMessageID>()
    private var ackDeadline: Instant?
    /// The smoothed response time of requests. Retries wait for a multiple of it, because if this node's own link is
    /// slow, early retries would only add duplicates.
    private var latency: Duration = .zero
    /// The messages that are arriving over `st.piece/1`, with the time from which they are requested anyway.
    private var transfers: [TopicMessageID: Instant] = [:]
    private var losses: [Loss] = []

    init(timeoutScale: Int) { self.timeoutScale = timeoutScale }

    var deadline: Instant? { .earliest(deadlines.next, ackDeadline) }

    mutating func takeLosses() -> [Loss] { exchange(&losses, with: []) }

    mutating func add(_ neighbour: Neighbour) { sources[neighbour.connection] = MessageSource(neighbour) }

    mutating func remove(_ connection: ConnectionID, _ context: inout RouterContext) {
        for id in sources.removeValue(forKey: connection)?.offers.keys.sorted() ?? [] {
            withdraw(id, of: connection, &context)
        }
    }

    /// Handles an announcement, and returns false if it exceeds a limit.
    ///
    /// - Parameter mayBePushed: whether another neighbour is expected to push the message.
    mutating func announced(
        _ item: Item, by connection: ConnectionID, mayBePushed: Bool, _ context: inout RouterContext
    ) -> Bool {
        let id = item.id
        let isNeeded = !context.seen.contains(id) && sources[connection]?.offers[id] == nil
        guard sources[connection]?.announced(item, isNeeded: isNeeded) == true else { return false }
        changed.insert(connection)
        guard isNeeded else { return true }
        var entry = missing.removeValue(forKey: id) ?? Missing(since: context.now)
        entry.announcers.append(connection)
        if !entry.informed.contains(connection) { entry.informed.append(connection) }
        entry.bytes = min(entry.bytes, item.amount)
        missing[id] = entry
        if entry.announcers.count > 1 {
            if entry.openRequests > 0 { sources[connection]?.addCandidate(id, isUrgent: entry.retries > 0) }
        } else if let start = transfers[id] ?? (mayBePushed ? context.now + Self.requestDelay : nil) {
            deadlines.set(id, to: max(start, context.now))
        } else {
            ask(1, for: id, context)
        }
        return true
    }

    /// Handles an item of Lost, and returns false if it exceeds the limit.
    mutating func reported(_ item: Item, by connection: ConnectionID, _ context: inout RouterContext) -> Bool {
        changed.insert(connection)
        let isNeeded = Self.isOpen(item, context)
        guard sources[connection]?.reported(item.id, isNeeded: isNeeded) == true else { return false }
        suspect(item, from: connection, &context)
        return true
    }

    /// Records a possible loss. It becomes a `Loss` unless a neighbour offers the message in time.
    mutating func suspect(_ item: Item, from connection: ConnectionID?, _ context: inout RouterContext) {
        guard Self.isOpen(item, context) else { return }
        var entry =
            missing.removeValue(forKey: item.id)
            ?? Missing(since: context.now, count: item.id.isGap ? item.amount : min(item.amount, 1))
        // A witness, whose count is 0, must not hide a loss of the same message.
        if !item.id.isGap { entry.count = max(entry.count, min(item.amount, 1)) }
        if let connection, !entry.informed.contains(connection) { entry.informed.append(connection) }
        missing[item.id] = entry
        if entry.announcers.isEmpty { awaitOffer(of: item.id, &context) }
    }

    mutating func assemble(_ bytes: ArraySlice<UInt8>, offset: Int, total: Int, from connection: ConnectionID)
        -> [UInt8]?
    {
        sources[connection]?.assemble(bytes, offset: offset, total: total)
    }

    /// Handles a Gone: the neighbour can't deliver a requested message.
    mutating func refused(_ id: TopicMessageID, by connection: ConnectionID, _ context: inout RouterContext) {
        guard sources[connection]?.responded(id, isGone: true, context) != nil else { return }
        sources[connection]?.resolve(id)
        changed.insert(connection)
        withdraw(id, of: connection, &context)
    }

    /// Handles each copy of a message, and returns whether it was requested.
    mutating func delivered(_ id: TopicMessageID, by connection: ConnectionID, _ context: inout RouterContext) -> Bool {
        guard let sample = sources[connection]?.responded(id, context) else { return false }
        changed.insert(connection)
        if sample > context.targetDelay(of: connection) {
            let end = context.now + min(sample, Self.retryDelays.upperBound)
            context.credits[connection]?.lateUntil = end
        }
        // Ignore the latency if another neighbour delivered the message first: it says nothing about this node's link.
        if missing.keys.contains(id) { latency += (min(sample, Self.retryDelays.upperBound) - latency) / 4 }
        return true
    }

    /// Stops waiting for a message, and returns the neighbours that have it.
    @discardableResult
    mutating func resolve(_ id: TopicMessageID) -> [ConnectionID] {
        guard let entry = missing.removeValue(forKey: id) else { return [] }
        deadlines.set(id, to: nil)
        for connection in entry.informed {
            sources[connection]?.resolve(id)
            changed.insert(connection)
        }
        return entry.announcers
    }

    mutating func transferStarted(_ id: TopicMessageID, now: Instant) {
        if transfers[id] == nil { transfers[id] = now + Topics2Capability.piecesPatience }
    }

    mutating func transferEnded(_ id: TopicMessageID) { transfers[id] = nil }

    private func isInTransfer(_ id: TopicMessageID) -> Bool { transfers[id] != nil }

    mutating func deadlineReached(_ context: inout RouterContext) {
        while let id = deadlines.popDue(context.now) {
            guard let entry = missing[id] else { continue }
            if context.now - entry.since >= context.memory || entry.announcers.isEmpty && !isInTransfer(id) {
                lose(id, &context)
            } else if entry.announcers.isEmpty {
                awaitOffer(of: id, &context)
            } else if entry.isRequested {
                for connection in entry.announcers { sources[connection]?.markOverdue(id) }
                missing[id]?.retries += 1
                // Copies of a small message are cheap, so a crowd of false announcers delays it by only a few rounds.
                ask(entry.bytes <= PushSelection.smallBytes ? 1 << min(entry.retries, 5) : 1, for: id, context)
            } else {
                ask(1, for: id, context)
            }
        }
        guard let due = ackDeadline, due <= context.now else { return }
        ackDeadline = nil
        for connection in sources.keys.sorted() { sources[connection]?.acknowledge(isDue: true, &context) }
    }

    /// Sends the pending requests and acknowledgements. The neighbours that respond promptly are asked first, then those that
    /// this node has dialed, which an attacker can't choose.
    mutating func flush(_ context: inout RouterContext) {
        guard !changed.isEmpty else { return }
        let ranked = changed.compactMap { id in
            sources[id].map { (-$0.window, $0.neighbour.peer.isInbound ? 1 : 0, id) }
        }
        changed.removeAll(keepingCapacity: true)
        for (_, _, connection) in ranked.sorted(by: <) {
            guard var source = sources.removeValue(forKey: connection) else { continue }
            if source.isReady { source.request(&context) { [now = context.now] in claim($0, now: now) } }
            source.acknowledge(isDue: false, &context)
            if source.owesAck, ackDeadline == nil { ackDeadline = context.now + Self.ackDelay }
            sources[connection] = source
        }
    }

    /// Whether a report names a loss that is still undecided: it isn't a cover, the message hasn't arrived, and the
    /// loss isn't settled.
    private static func isOpen(_ report: Item, _ context: RouterContext) -> Bool {
        guard !report.isCover, !context.seen.contains(report.id) else { return false }
        return !context.settled.contains(report.id)
    }

    /// Makes the message a candidate at each announcer. The first `count` with capacity in their windows get a request.
    private mutating func ask(_ count: Int, for id: TopicMessageID, _ context: RouterContext) {
        missing[id]?.openRequests = count
        guard let entry = missing[id] else { return }
        deadlines.set(id, to: entry.since + context.memory)
        for connection in entry.announcers {
            sources[connection]?.addCandidate(id, isUrgent: entry.isRequested)
            changed.insert(connection)
        }
    }

    /// Takes one of a message's open requests, and schedules the retry.
    private mutating func claim(_ id: TopicMessageID, now: Instant) -> Bool {
        guard let entry = missing[id], entry.openRequests > 0 else { return false }
        missing[id]?.openRequests -= 1
        missing[id]?.isRequested = true
        let transfer = Duration.seconds(Double(entry.bytes << min(entry.retries, 3)) / Self.expectedBytesPerSecond)
        let delay = max(Self.retryDelays.lowerBound * timeoutScale, min(latency * 3, Self.retryDelays.upperBound))
        deadlines.set(id, to: now + delay + transfer)
        return true
    }

    /// Removes an announcer that can't deliver.
    private mutating func withdraw(_ id: TopicMessageID, of connection: ConnectionID, _ context: inout RouterContext) {
        missing[id]?.announcers.removeAll { $0 == connection }
        guard let entry = missing[id] else { return }
        if entry.announcers.isEmpty {
            deadlines.set(id, to: nil)
            awaitOffer(of: id, &context)
        } else if entry.isRequested, entry.openRequests == 0 {
            ask(1, for: id, context)
        }
    }

    /// Waits for a neighbour to announce a message that has no announcers, or declares it lost if none is left that
    /// could.
    private mutating func awaitOffer(of id: TopicMessageID, _ context: inout RouterContext) {
        guard let informed = missing[id]?.informed else { return }
        // Without any neighbour, a new connection may still bring the message.
        let isHopeless = !sources.isEmpty && sources.keys.allSatisfy(informed.contains) && !isInTransfer(id)
        if isHopeless || missing.count > Self.maxMissing { return lose(id, &context) }
        if deadlines[id] == nil { deadlines.set(id, to: context.now + Self.lossDelay * timeoutScale) }
    }

    private mutating func lose(_ id: TopicMessageID, _ context: inout RouterContext) {
        guard let entry = missing[id] else { return }
        resolve(id)
        guard context.settled.insert(id, now: context.now) else { return }
        losses.append(Loss(report: Item(id, entry.count), informed: entry.informed))
    }
}
