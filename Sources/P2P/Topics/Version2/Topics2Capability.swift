package import StarlingDevP2P
package import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

/// `topics/2`: publish/subscribe with flow control (docs/specs/topics-2.md).
///
/// A neighbour gets each message or a report of its loss, and no offence depends on timing. This type holds the
/// sessions, and a `TopicRouter` for each subscription. A topic's *owner* is the capability that has subscribed to it.
/// Owners get all their messages and events from this type, so the node also passes it the messages that arrive over
/// `st.piece/1`.
package struct Topics2Capability: Capability {
    package typealias Message = Topics2Message
    package typealias Context = CapabilityContext<Self>

    /// `owner` is the index of the topic's capability in the node's list of hosts.
    package enum Event: Sendable {
        case message(TopicMessage, owner: Int)
        case change(TopicEvent, owner: Int)
    }

    private struct Session: Sendable {
        let peer: Peer
        let start: Instant
        var subscriptions: [Topic: UInt64] = [:]
        /// Rotates the topic that uses returned credit first.
        var turn: Int = 0
        var isIgnored: Bool = false
    }

    package static let name = CapabilityName("topics", version: 2)
    /// The ingress limits, which admit a message of the maximum size plus its envelope.
    package static let limits = IngressLimits(
        maxMessageBytes: FlowLimits.maxMessageBytes + 1_024, maxBufferedBytes: 4 << 20, maxBufferedMessages: 256)
    /// Smaller messages gain too little from pieces.
    package static let minPiecesBytes: Int = 256 << 10
    /// How long an announced message isn't requested while its pieces are arriving.
    package static let piecesPatience: Duration = .seconds(2)
    /// The minimum assumed difference between the times at which the two sides started a session.
    private static let minStartSkew: Duration = .milliseconds(50)

    private let timeoutScale: Int
    private let maxStoredCost: Int
    private var context: RouterContext
    private var sessions: [ConnectionID: Session] = [:]
    private var routers: [TopicRouter] = []
    private var nextNumber: UInt64 = 0
    /// When to return the credit that is withheld from each connection.
    private var creditReturns = DeadlineHeap<ConnectionID>()
    private var laggedCount: UInt64 = 0

    /// - Parameter maxStoredCost: the memory for the messages of all topics.
    package init(timeoutScale: Int = 1, maxStoredCost: Int = 64 << 20) {
        self.timeoutScale = timeoutScale
        self.maxStoredCost = maxStoredCost
        context = RouterContext(timeoutScale: timeoutScale)
    }

    /// Empty until the node subscribes to a topic.
    package var namedMetrics: [NamedMetric] {
        guard nextNumber > 0 else { return [] }
        return [.counter("topic_messages_missed_total", "Topic messages that didn't reach this node.", laggedCount)]
    }

    /// The first 16 bytes of the Keccak-256 hash of name, zero byte and content.
    package static func messageID(_ bytes: some Collection<UInt8>, _ topic: Topic) -> TopicMessageID {
        TopicMessageID(prefixOf: Keccak256.hash(topic.bytes + [0] + bytes))
    }

    // MARK: Requests of the topics' owners

    package mutating func subscribe(to topic: Topic, owner: Int, _ node: inout Context) {
        begin(node)
        if let index = index(of: topic) {
            if routers[index].owner != owner {
                refuse("another capability subscribes to \(topic)", topic, owner, &node)
            }
            return
        }
        guard routers.count < Topic.maxCount else {
            return refuse("the limit of \(Topic.maxCount) topics is reached; unsubscribe from one", topic, owner, &node)
        }
        var router = TopicRouter(topic, owner: owner, number: nextNumber, timeoutScale: timeoutScale, now: node.now)
        nextNumber += 1
        for peer in node.peers where topic.admits(peer) {
            guard let session = sessions[peer.connection] else { continue }
            context.send(
                .subscribe([Message.Subscription(router, sessionStart: session.start, now: node.now)]),
                to: peer.connection)
            guard let number = session.subscriptions[topic] else { continue }
            router.add(Neighbour(peer: peer, number: number), &context)
        }
        routers.append(router)
        finish(&node)
    }

    package mutating func unsubscribe(from topic: Topic, _ node: inout Context) {
        guard var router = index(of: topic).map({ routers.remove(at: $0) }) else { return }
        begin(node)
        let lost = router.close(random: &node.random, &context)
        for peer in node.peers where router.topic.admits(peer) {
            context.send(.unsubscribe(router.number, lost: lost[peer.connection] ?? []), to: peer.connection)
        }
        finish(&node)
    }

    /// Returns a topic as its owner subscribed to it, with its publishers; nil if `owner` doesn't own it.
    package func subscription(to topic: Topic, owner: Int) -> Topic? {
        index(of: topic).flatMap { routers[$0].owner == owner ? routers[$0].topic : nil }
    }

    /// - Parameter isInPieces: whether the message was just published over `st.piece/1`.
    package mutating func publish(
        _ bytes: [UInt8], on topic: Topic, owner: Int, isInPieces: Bool = false, _ node: inout Context
    ) {
        begin(node)
        guard let index = index(of: topic), routers[index].owner == owner else {
            return refuse("can't publish on \(topic) without subscribing to it", topic, owner, &node)
        }
        let id = Self.messageID(bytes, topic)
        guard bytes.count <= FlowLimits.maxMessageBytes || isInPieces || context.seen.contains(id) else {
            let limits = "1 MiB, or 4 MiB at 4 MiB per second for the topic's publishers"
            return refuse("can't publish \(bytes.count) bytes on \(topic): the limit is \(limits)", topic, owner, &node)
        }
        let entry = MessageLog.Entry(id: id, bytes: bytes, time: node.now, isOwn: true, isInPieces: isInPieces)
        if routers[index].topic.isTyped, routers[index].pending.contains(id) {
            // Publishing a message that awaits its verdict is how `CapabilityContext.forwardUnvalidated` forwards it.
            apply(nil, to: id, at: index)
        } else {
            routers[index].publish(entry, &context)
        }
        finish(&node)
    }

    package mutating func judge(_ id: TopicMessageID, _ verdict: TopicVerdict, owner: Int, _ node: inout Context) {
        guard
            let index = routers.indices.first(where: { routers[$0].owner == owner && routers[$0].pending.contains(id) })
        else { return }
        begin(node)
        apply(verdict, to: id, at: index)
        finish(&node)
    }

    package mutating func discard(_ message: TopicMessage, _ node: inout Context) {
        withRouter(of: message.topic, &node) { $0.discard(message.id, from: message.peer.connection, &$1) }
    }

    private mutating func apply(_ verdict: TopicVerdict?, to id: TopicMessageID, at index: Int) {
        if let source = routers[index].judge(id, verdict, &context)?.source { scheduleCredit(for: source) }
    }

    private func refuse(_ reason: String, _ topic: Topic, _ owner: Int, _ node: inout Context) {
        node.emit(.change(TopicEvent(.refused(reason), on: topic), owner: owner))
    }

    // MARK: Messages that travel over `st.piece/1`

    /// Returns the manifest for a message of this node; nil if the message isn't published in pieces.
    package func manifest(
        for bytes: [UInt8], on topic: Topic, owner: Int, key: PrivateKey, timestamp: UInt64
    ) -> PieceManifest? {
        guard bytes.count >= Self.minPiecesBytes,
            subscription(to: topic, owner: owner)?.publishers.contains(key.publicKey.nodeID) == true
        else { return nil }
        let id: TopicMessageID = Self.messageID(bytes, topic)
        guard !context.seen.contains(id) else { return nil }
        return PieceManifest(
            payload: bytes, on: PieceChannel(topic: topic), subject: id, timestamp: timestamp, key: key)
    }

    package mutating func handle(_ event: PieceEvent, on topic: Topic, _ node: inout Context) {
        withRouter(of: topic, &node) { $0.handle(event, &$1) }
    }

    private mutating func withRouter(
        of topic: Topic, _ node: inout Context, _ body: (inout TopicRouter, inout RouterContext) -> Void
    ) {
        guard let index = index(of: topic) else { return }
        begin(node)
        body(&routers[index], &context)
        finish(&node)
    }

    // MARK: Sessions

    package mutating func peerJoined(_ peer: Peer, _ node: inout Context) {
        sessions[peer.connection] = Session(peer: peer, start: node.now)
        context.credits[peer.connection] = ConnectionCredit(peer, now: node.now)
        let subscriptions = routers.filter { $0.topic.admits(peer) }.map { [now = node.now] in
            Message.Subscription($0, sessionStart: now, now: now)
        }
        if !subscriptions.isEmpty { node.send(.subscribe(subscriptions), to: peer) }
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout Context) {
        begin(node)
        sessions[peer.connection] = nil
        context.credits[peer.connection] = nil
        creditReturns.set(peer.connection, to: nil)
        for index in routers.indices { routers[index].remove(peer.connection, lost: [], &context) }
        finish(&node)
    }

    /// Records whether the peer book ignores a peer's gossip. The node can't simply drop that peer's messages, because
    /// their credit must still be counted and returned.
    package mutating func setIgnored(_ isIgnored: Bool, _ connection: ConnectionID) {
        sessions[connection]?.isIgnored = isIgnored
    }

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout Context) {
        let connection = peer.connection
        begin(node)
        defer { finish(&node) }
        guard context.credits[connection]?.received(message, now: node.now) == true else {
            return context.offences.append((.protocolBreach, connection))
        }
        scheduleCredit(for: connection)
        switch message {
        case .subscribe(let subscriptions):
            if !subscriptions.allSatisfy({ add($0, of: peer) }) {
                context.offences.append((.protocolBreach, connection))
            }
        case .unsubscribe(let number, let lost):
            guard let topic = sessions[connection]?.subscriptions.first(where: { $0.value == number })?.key else {
                return
            }
            sessions[connection]?.subscriptions[topic] = nil
            if let index = index(of: topic) { routers[index].remove(connection, lost: lost, &context) }
        case .credit(let amount):
            let delay = context.downlinkDelay(for: connection)
            context.credits[connection]?.returned(amount, downlinkDelay: delay, now: node.now)
            let turn = sessions[connection]?.turn ?? 0
            sessions[connection]?.turn += 1
            for offset in routers.indices { routers[(turn + offset) % routers.count].resume(connection, &context) }
        case .topic(let number, let body):
            guard let index = routers.indices.first(where: { routers[$0].number == number }),
                routers[index].topic.admits(peer)
            else { return }
            routers[index].receive(body, from: peer, isIgnored: sessions[connection]?.isIgnored == true, &context)
        }
    }

    package mutating func deadlineReached(_ node: inout Context) {
        begin(node)
        for index in routers.indices { routers[index].deadlineReached(&context) }
        finish(&node)
    }

    package mutating func stopping(_ node: inout Context) {
        for topic in routers.map(\.topic) { unsubscribe(from: topic, &node) }
    }

    /// Returns false for a subscription that exists or exceeds the limit.
    private mutating func add(_ subscription: Message.Subscription, of peer: Peer) -> Bool {
        guard let known = sessions[peer.connection]?.subscriptions, known.count < Topic.maxCount,
            known[subscription.topic] == nil, !known.values.contains(subscription.number)
        else { return false }
        sessions[peer.connection]?.subscriptions[subscription.topic] = subscription.number
        guard let index = index(of: subscription.topic), let start = sessions[peer.connection]?.start else {
            return true
        }
        let sent = min(context.now - start, .milliseconds(Int64(clamping: subscription.sessionMilliseconds)))
        let delay = context.now - start - sent + max(peer.traits.roundTrip, Self.minStartSkew)
        routers[index].add(
            Neighbour(peer: peer, number: subscription.number), age: .milliseconds(subscription.ageMilliseconds),
            delay: delay, &context)
        return true
    }

    private func index(of topic: Topic) -> Int? { routers.indices.first { routers[$0].topic == topic } }

    private mutating func scheduleCredit(for connection: ConnectionID) {
        if let time = context.credits[connection]?.returnTime { creditReturns.set(connection, to: time) }
    }

    // MARK: Each input

    private mutating func begin(_ node: borrowing Context) {
        context.now = node.now
        context.mayPush = node.availableUploadBytes > 0
        context.seen.expire(node.now)
    }

    private mutating func finish(_ node: inout Context) {
        while routers.indices.reduce(0, { $0 + routers[$1].storedCost }) > maxStoredCost,
            let largest = routers.indices.max(by: { routers[$0].storedCost < routers[$1].storedCost })
        {
            routers[largest].evict(context)
        }
        while let connection = creditReturns.popDue(node.now) {
            if let amount = context.credits[connection]?.takeOwed() { context.send(.credit(amount), to: connection) }
        }
        node.deadline = creditReturns.next
        for index in routers.indices {
            routers[index].finishInput(random: &node.random, &context)
            node.deadline = .earliest(node.deadline, routers[index].deadline)
        }
        performOutput(&node)
    }

    private mutating func performOutput(_ node: inout Context) {
        var outgoing = exchange(&context.outgoing, with: [])[...]
        while let message = outgoing.first?.message {
            // Equal messages are encoded and compressed once.
            let run = outgoing.prefix { $0.message == message }
            node.broadcast(message, to: run.compactMap { sessions[$0.receiver]?.peer })
            outgoing = outgoing[run.endIndex...]
        }
        for (offence, connection) in exchange(&context.offences, with: []) {
            guard let peer = sessions[connection]?.peer else { continue }
            let rule = offence == .protocolBreach ? "it exceeds the flow control or subscription limits" : nil
            node.report(offence.detailed(rule, in: rule == nil ? "Publish" : nil), by: peer)
            // The two sides' flow control counters now disagree, so disconnect even if the peer book wouldn't.
            if offence == .protocolBreach { node.disconnect(peer, .protocolBreach) }
        }
        for event in exchange(&context.events, with: []) {
            if case .change(let change, _) = event { laggedCount &+= UInt64(change.count) }
            node.emit(event)
        }
    }
}
