import StarlingDevP2P
import StarlingSansIO

/// One subscription of this node in `topics/2`.
///
///     Have  -> MessageFetcher -> Want -> Publish -> PendingVerdicts -> MessageLog -> a NeighbourFeed for each neighbour
///     Lost  -> MessageFetcher -> `lagged`, and LossReports for the other neighbours
struct TopicRouter: Sendable {
    typealias Item = Topics2Message.Item

    /// How long a message stays in the log: longer than the longest stall that a connection survives.
    private static let messageLifetime: Duration = .seconds(40)
    private static let verdictTimeout: Duration = .seconds(12)
    /// Announcements of small relayed messages are batched for this long.
    private static let batchDelay: Duration = .milliseconds(25)

    let topic: Topic
    /// The capability's index in the node's list of hosts.
    let owner: Int
    let number: UInt64
    private(set) var pending = PendingVerdicts()

    let since: Instant
    private let timeoutScale: Int
    private var log = MessageLog()
    private var feeds: [NeighbourFeed] = []
    private var fetcher: MessageFetcher
    private var pushers = PushSelection()
    private var batchDeadline: Instant?
    /// Rate-limits the covers (`LossReports`) that are forwarded, because they can't be validated.
    private var covers: TokenBucket
    private var forwardedLosses: ForwardedLosses
    private var outages: OutageReports
    /// Whether a neighbour's omitted reports wait for a gap ID.
    private var needsGap: Bool = false
    /// The log position after the last message that this node has published and no longer holds back.
    private var ownEnd: Int = 0
    private var burst: PublicationBurst
    /// The flow state after the last input, to detect changes that the owner must be notified of.
    private var flow: TopicFlow = .idle
    /// Whether the owner has subscribed or published since `flow` was last updated.
    private var hasNewRequest: Bool = true

    init(_ topic: Topic, owner: Int, number: UInt64, timeoutScale: Int, now: Instant) {
        self.topic = topic
        self.owner = owner
        self.number = number
        self.timeoutScale = timeoutScale
        since = now
        burst = PublicationBurst(now: now)
        fetcher = MessageFetcher(timeoutScale: timeoutScale)
        covers = TokenBucket(burst: 1_024, perSecond: 256, now: now)
        forwardedLosses = ForwardedLosses(now: now)
        outages = OutageReports(timeoutScale: timeoutScale)
    }

    var storedCost: Int { log.cost + pending.cost }

    var deadline: Instant? {
        // A second late, so that messages expire in batches.
        let expiry = Instant?.earliest(logExpiry, verdictExpiry).map { $0 + .seconds(1) }
        return .earliest(.earliest(expiry, batchDeadline), fetcher.deadline, forwardedLosses.deadline)
    }

    private var logExpiry: Instant? { log.oldest.map { $0 + Self.messageLifetime * timeoutScale } }
    private var verdictExpiry: Instant? { pending.oldest.map { $0 + Self.verdictTimeout * timeoutScale } }

    // MARK: Neighbours

    /// - Parameters:
    ///   - age: the age of the subscription when the neighbour sent it.
    ///   - delay: the time since then.
    mutating func add(
        _ neighbour: Neighbour, age: Duration = .zero, delay: Duration = .zero, _ context: inout RouterContext
    ) {
        guard topic.admits(neighbour.peer) else { return }
        if feeds.isEmpty { emit(.joined, &context) }
        emit(.neighbourUp(neighbour.peer), &context)
        let start = log.replayStart(age: age, delay: delay, now: context.now)
        let isAsOld: Bool = age + delay + OutageReports.ageTolerance >= context.now - since
        let missed = outages.reports(before: start, of: log, age: age + delay, isAsOld: isAsOld, now: context.now)
        feeds.append(NeighbourFeed(neighbour, cursor: start, missed: missed, isAsOld: isAsOld, context))
        fetcher.add(neighbour)
        pushers.add(neighbour, &context)
        flushFeed(feeds.count - 1, &context)
    }

    mutating func remove(_ connection: ConnectionID, lost: [Item], _ context: inout RouterContext) {
        guard let index = index(of: connection) else { return }
        emit(.neighbourDown(feeds.remove(at: index).neighbour.peer), &context)
        pushers.remove(connection)
        forwardedLosses.remove(connection)
        fetcher.remove(connection, &context)
        for item in lost {
            outages.settleIfKnown(item.id, &context)
            fetcher.suspect(item, from: nil, &context)
            receiveCover(item, from: connection, &context)
        }
    }

    /// Ends the subscription, and returns what each neighbour will miss.
    mutating func close(random: inout NodeRandom, _ context: inout RouterContext) -> [ConnectionID: [Item]] {
        forwardedLosses.isPaced = false
        forward(losses: [], context)
        flushFeeds(&context)
        var hasGap = false
        for index in feeds.indices {
            feeds[index].abandonAll(log, context)
            if feeds[index].reports.truncate(to: FlowLimits.maxItems - 1, now: context.now) { hasGap = true }
        }
        if hasGap { insertGap(random: &random, &context) }
        var lost: [ConnectionID: [Item]] = [:]
        for index in feeds.indices { lost[feeds[index].neighbour.connection] = feeds[index].reports.takeAll() }
        return lost
    }

    // MARK: Receiving

    /// - Parameter isIgnored: whether the peer book ignores the peer's gossip.
    mutating func receive(_ body: Topics2Message.Body, from peer: Peer, isIgnored: Bool, _ context: inout RouterContext)
    {
        let connection = peer.connection
        var isWithinLimits = true
        switch (body, index(of: connection)) {
        case (.publish(let bytes, let isValidated), _):
            // Under an upload limit, an Unsubscribe can overtake the peer's last messages.
            let id = Topics2Capability.messageID(bytes, topic)
            guard !isIgnored else {
                fetcher.refused(id, by: connection, &context)
                return fetcher.suspect(Item(id, 1), from: connection, &context)
            }
            receive(
                MessageLog.Entry(id: id, bytes: bytes, time: context.now, isValidated: isValidated), from: peer,
                &context)
        case (_, nil): break
        case (.part(let part, let offset, let total, let isValidated), _):
            guard let bytes = fetcher.assemble(part, offset: offset, total: total, from: connection) else { return }
            receive(.publish(bytes, isValidated: isValidated), from: peer, isIgnored: isIgnored, &context)
        case (.push(let maxBytes), let index?): feeds[index].maxPushedBytes = maxBytes
        case (.have(let items), let index?):
            isWithinLimits = items.allSatisfy { item in
                recordHolder(index, of: item.id)
                let mayBePushed = pushers.mayPush(bytes: item.amount, announcedBy: connection)
                return fetcher.announced(item, by: connection, mayBePushed: mayBePushed, &context)
            }
        case (.want(let ids), let index?):
            feeds[index].receivedWant(ids, log, &context)
            flushFeed(index, &context)
        case (.gone(let ids), _): for id in ids { fetcher.refused(id, by: connection, &context) }
        case (.lost(let items), _):
            isWithinLimits = items.allSatisfy { item in
                receiveCover(item, from: connection, &context)
                outages.settleIfKnown(item.id, &context)
                return fetcher.reported(item, by: connection, &context)
            }
        case (.ack(let announced, let reports), let index?):
            feeds[index].receivedAck(announced: announced, reports: reports)
            flushFeed(index, &context)
        }
        if !isWithinLimits { context.offences.append((.protocolBreach, connection)) }
    }

    private mutating func receive(_ entry: MessageLog.Entry, from peer: Peer, _ context: inout RouterContext) {
        let wasRequested = fetcher.delivered(entry.id, by: peer.connection, &context)
        if context.seen.insert(entry.id, now: context.now) {
            let holders = fetcher.resolve(entry.id) + [peer.connection]
            deliver(
                .init(entry: entry, source: peer.connection, wasRequested: wasRequested, holders: holders), peer,
                &context)
        } else if let index = index(of: peer.connection) {
            recordHolder(index, of: entry.id)
            if !wasRequested { pushers.duplicated(bytes: entry.bytes.count, by: peer.connection, &context) }
        }
    }

    mutating func handle(_ event: PieceEvent, _ context: inout RouterContext) {
        switch event.change {
        case .started: fetcher.transferStarted(event.subject, now: context.now)
        case .completed(let bytes, let peer):
            fetcher.transferEnded(event.subject)
            let id = Topics2Capability.messageID(bytes, topic)
            guard context.seen.insert(id, now: context.now) else { return }
            // Without a source, a rejection penalizes no peer: peers forward pieces before they can validate them.
            let entry = MessageLog.Entry(id: id, bytes: bytes, time: context.now)
            deliver(.init(entry: entry, source: nil, wasRequested: false, holders: fetcher.resolve(id)), peer, &context)
        case .failed:
            fetcher.transferEnded(event.subject)
            fetcher.suspect(Item(event.subject, 1), from: nil, &context)
        }
    }

    private mutating func deliver(_ message: PendingVerdicts.Message, _ peer: Peer, _ context: inout RouterContext) {
        pending.append(message)
        let entry = message.entry
        context.events.append(
            .message(TopicMessage(topic: topic, id: entry.id, bytes: entry.bytes, from: peer), owner: owner))
    }

    private mutating func recordHolder(_ index: Int, of id: TopicMessageID) {
        if let position = log.position(of: id) { return feeds[index].skip(position) }
        pending.addHolder(feeds[index].neighbour.connection, of: id)
    }

    private mutating func receiveCover(_ item: Item, from connection: ConnectionID, _ context: inout RouterContext) {
        guard item.isCover, !context.settled.contains(item.id), covers.take(now: context.now) else {
            return
        }
        context.settled.insert(item.id, now: context.now)
        fetcher.resolve(item.id)
        report(item, except: [connection], context)
    }

    // MARK: Sending

    /// Applies the owner's verdict, and returns the message if it is forwarded.
    ///
    /// - Parameter verdict: nil forwards the message, marked as unvalidated.
    mutating func judge(_ id: TopicMessageID, _ verdict: TopicVerdict?, _ context: inout RouterContext)
        -> PendingVerdicts.Message?
    {
        guard verdict != .later, let message = pending.remove(id) else { return nil }
        var entry = message.entry
        let offender: ConnectionID? = verdict == .reject && entry.isValidated ? message.source : nil
        if let offender { context.offences.append((.invalidMessage, offender)) }
        if verdict == .reject || verdict == .ignore { outages.remember(entry) }
        guard verdict == .accept || verdict == nil else { return nil }
        if verdict == .accept, let source = message.source {
            context.credits[source]?.accepted(entry.cost)
            if let neighbour = index(of: source).map({ feeds[$0].neighbour }) {
                pushers.delivered(bytes: entry.bytes.count, by: neighbour, wasRequested: message.wasRequested, &context)
            }
        }
        entry.isValidated = verdict == .accept
        if verdict == nil { forwardedLosses.isPaced = false }
        entry.time = context.now
        forward(entry, holders: message.holders, &context)
        return message
    }

    /// Discards a message that the owner couldn't validate. If another neighbour has the message, it is delivered again
    /// as coming from that neighbour. Otherwise it no longer counts as seen, so that a later copy is delivered.
    mutating func discard(_ id: TopicMessageID, from sender: ConnectionID, _ context: inout RouterContext) {
        guard log.position(of: id) == nil else { return }
        let message = pending.remove(id)
        let others = message?.holders.filter { $0 != sender } ?? []
        guard var entry = message?.entry, let next = others.compactMap(index(of:)).first.map({ feeds[$0].neighbour })
        else {
            return context.seen.remove(id)
        }
        // Only the first sender claimed to have validated the message, so a rejection must not penalize the next one.
        entry.isValidated = false
        deliver(.init(entry: entry, source: next.connection, wasRequested: false, holders: others), next.peer, &context)
    }

    /// Sends a message of this node, unless it is a duplicate.
    mutating func publish(_ entry: MessageLog.Entry, _ context: inout RouterContext) {
        hasNewRequest = true
        guard context.seen.insert(entry.id, now: context.now) else { return }
        if topic.isTyped, let end = burst.hold(entry.cost, now: context.now) {
            batchDeadline = min(batchDeadline ?? end, end)
            log.append(entry)
        } else {
            forward(entry, holders: fetcher.resolve(entry.id), &context)
            ownEnd = log.end
        }
    }

    private mutating func forward(_ entry: MessageLog.Entry, holders: [ConnectionID], _ context: inout RouterContext) {
        // A larger message needs `st.piece/1`. Report it as lost, so that a neighbour without its pieces knows.
        guard entry.bytes.count <= FlowLimits.maxMessageBytes else {
            outages.record(expired: entry)
            return report(Item(entry.id, 1), except: holders, context)
        }
        log.append(entry)
        for index in feeds.indices {
            if holders.contains(feeds[index].neighbour.connection) {
                feeds[index].skip(log.end - 1)
            } else if entry.isOwn || entry.bytes.count > PushSelection.smallBytes || feeds[index].maxPushedBytes > 0 {
                feeds[index].isDue = true
                flushFeed(index, &context)
            } else {
                scheduleBatch(now: context.now)
            }
        }
    }

    /// Continues sending after a connection has returned credit.
    mutating func resume(_ connection: ConnectionID, _ context: inout RouterContext) {
        if let index = index(of: connection) { flushFeed(index, &context) }
    }

    private mutating func flushFeed(_ index: Int, _ context: inout RouterContext) {
        feeds[index].flush(log, &context)
        if feeds[index].reports.needsGap { needsGap = true }
    }

    private mutating func flushFeeds(_ context: inout RouterContext) {
        batchDeadline = nil
        if burst.release() { ownEnd = log.end }
        for index in feeds.indices {
            feeds[index].isDue = true
            flushFeed(index, &context)
        }
    }

    private mutating func scheduleBatch(now: Instant) { batchDeadline = batchDeadline ?? now + Self.batchDelay }
}

// Losses, timers and events.
extension TopicRouter {
    /// Drops the oldest message from `log` or from `pending`, whichever uses more memory.
    mutating func evict(_ context: RouterContext) {
        if pending.cost > log.cost { evictPending(context) } else { evictLogged(context) }
    }

    private mutating func evictLogged(_ context: RouterContext) {
        guard let entry = log.popFirst() else { return }
        outages.record(expired: entry)
        for index in feeds.indices { feeds[index].abandon(entry.id, at: log.start - 1, context) }
        scheduleBatch(now: context.now)
    }

    private mutating func evictPending(_ context: RouterContext) {
        guard let message = pending.popFirst() else { return }
        forward(losses: [MessageFetcher.Loss(report: Item(message.entry.id, 1), informed: message.holders)], context)
    }

    private mutating func report(_ item: Item, except informed: [ConnectionID], _ context: RouterContext) {
        for index in feeds.indices where !informed.contains(feeds[index].neighbour.connection) {
            // A later subscriber may have joined after the witness was published.
            if !item.isWitness || feeds[index].isAsOld { feeds[index].reports.append(item, context) }
        }
        scheduleBatch(now: context.now)
    }

    private mutating func forward(losses: [MessageFetcher.Loss], _ context: RouterContext) {
        outages.record(losses, now: context.now)
        forwardedLosses.append(losses, for: feeds)
        let (due, omitted) = forwardedLosses.takeDue(now: context.now)
        for loss in due { report(loss.report, except: loss.informed, context) }
        for (connection, count) in omitted {
            if let index = index(of: connection) { feeds[index].reports.omit(count, now: context.now) }
        }
    }

    private mutating func insertGap(random: inout NodeRandom, _ context: inout RouterContext) {
        let id = TopicMessageID(gapUsing: &random)
        context.settled.insert(id, now: context.now)
        for index in feeds.indices { feeds[index].reports.insertGap(id, context) }
        scheduleBatch(now: context.now)
    }

    mutating func deadlineReached(_ context: inout RouterContext) {
        while logExpiry ?? .distantFuture <= context.now { evictLogged(context) }
        while verdictExpiry ?? .distantFuture <= context.now { evictPending(context) }
        fetcher.deadlineReached(&context)
        if batchDeadline ?? .distantFuture <= context.now { flushFeeds(&context) }
    }

    /// Sends the requests and emits the events that the last input has caused.
    mutating func finishInput(random: inout NodeRandom, _ context: inout RouterContext) {
        fetcher.flush(&context)
        let losses = fetcher.takeLosses()
        forward(losses: losses, context)
        if !losses.isEmpty { emit(.lagged(losses.reduce(0) { $0 + max(1, $1.report.amount) }), &context) }
        if exchange(&needsGap, with: false) { insertGap(random: &random, &context) }

        guard hasNewRequest || flow != .idle else { return }
        let flows = feeds.indices.map { feeds[$0].flow(ownEnd: ownEnd, context) }
        let isCongested = !flows.isEmpty && flows.allSatisfy { $0 == .congested }
        let previous = exchange(
            &flow,
            with: isCongested ? .congested : flows.allSatisfy { $0 == .idle } && !burst.isHolding ? .idle : .sending)
        let isNews = topic.isTyped ? hasNewRequest || flow != previous : isCongested != (previous == .congested)
        if isNews { emit(.flow(flow), &context) }
        hasNewRequest = false
    }

    private func index(of connection: ConnectionID) -> Int? {
        feeds.indices.first { feeds[$0].neighbour.connection == connection }
    }

    private func emit(_ change: TopicEvent.Change, _ context: inout RouterContext) {
        context.events.append(.change(TopicEvent(change, on: topic), owner: owner))
    }
}

extension Topics2Message.Subscription {
    init(_ router: TopicRouter, sessionStart: Instant, now: Instant) {
        self.init(
            number: router.number, topic: router.topic,
            ageMilliseconds: UInt32(clamping: (now - router.since).nanoseconds / 1_000_000),
            sessionMilliseconds: UInt64(clamping: (now - sessionStart).nanoseconds / 1_000_000))
    }
}
