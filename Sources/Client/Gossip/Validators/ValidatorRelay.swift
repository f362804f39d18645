package import StarlingBlocks
package import StarlingDevP2P
package import StarlingPrimitives
import StarlingSansIO
import StarlingTopics

/// Carries a consensus engine's messages to all validators (docs/specs/bft-1.md). It sits between the engine and the
/// engine's gossip topic.
///
/// Small messages travel on the topic. Large ones are announced over `st.bft/1`, and rebuilt from each receiver's pool,
/// as are messages whose verdict came too late for the topic. The engine validates each message once, whichever way it
/// arrived.
package struct ValidatorRelay: Capability {
    package typealias Message = BFTMessage
    package typealias Context = CapabilityContext<Self>

    package enum Event: Sendable {
        /// A message for the engine. Call `judge`, `postpone` or `discard`.
        case message(TopicMessage)
        /// Call `advance`.
        case needsPool
        /// The new value of `BlockGossip.proposed`.
        case proposed([[Transaction]])
        /// Why a message of the engine wasn't sent.
        case refused(String)
        /// A message was dropped unchecked. The topic must not count it as seen.
        case discarded(TopicMessage)
    }

    /// A rebuilt message.
    package struct JobResult: Sendable {
        fileprivate let entry: UnjudgedMessages.Entry
        fileprivate let matchesID: Bool
    }

    /// The engine's topic, and the size of the largest message that travels on it.
    package struct Channel: Sendable {
        package let topic: Topic
        fileprivate let maxSmallBytes: Int

        package init(_ topic: Topic, maxSmallBytes: Int) {
            self.topic = topic
            self.maxSmallBytes = maxSmallBytes
        }
    }

    package static let name = CapabilityName("st.bft", version: 1)
    /// How long the engine has for a verdict on a topic message. It must be below the topic's own timeout.
    private static let topicVerdictTimeout: Duration = .seconds(8)
    private static let pollInterval: Duration = .milliseconds(100)

    /// Nil if the engine sends nothing to validators. The capability isn't negotiated then.
    package let channel: Channel?
    private var downloads = MessageDownloads()
    private var offered = OfferedMessages()
    private var unjudged = UnjudgedMessages()
    private var judged = RecentSet<TopicMessageID>(capacity: 8_192, lifetime: .seconds(120))
    /// The messages whose verdict the topic awaits.
    private var topicVerdicts = DeadlineHeap<TopicMessageID>()
    private var nextPoll: Instant?

    package init(_ channel: Channel?) { self.channel = channel }

    package var descriptors: [CapabilityDescriptor] { channel == nil ? [] : Self.descriptors }

    package var namedMetrics: [NamedMetric] {
        guard channel != nil else { return [] }
        let help = "Consensus messages and downloads that were dropped because of a limit or a timeout."
        return [.counter("consensus_messages_dropped_total", help, downloads.droppedCount + unjudged.droppedCount)]
    }

    package mutating func started(_ node: inout Context) { if let channel { node.subscribe(to: channel.topic) } }

    // MARK: The engine

    package mutating func send(_ bytes: [UInt8], carrying block: Block?, _ node: inout Context) {
        guard let channel else { return }
        let id = Topics2Capability.messageID(bytes, channel.topic)
        // A peer's copy would make the topic drop this one as a duplicate.
        guard !unjudged.contains(id) else { return judge(id, .accept, &node) }
        guard bytes.count > channel.maxSmallBytes else { return node.publish(bytes, on: channel.topic) }
        guard let message = OutlinedMessage(bytes, carrying: block) ?? OutlinedMessage(bytes) else {
            let limit = "1 MiB, plus 8 MiB for the transactions of the block that it carries"
            return node.emit(.refused("can't send \(bytes.count) bytes to the validators: the limit is \(limit)"))
        }
        judged.insert(id, now: node.now)
        downloads.cancel(id)
        offer(message, id: id, except: nil, &node)
    }

    /// Applies the engine's verdict, to a message of any topic.
    package mutating func judge(_ id: TopicMessageID, _ verdict: TopicVerdict, _ node: inout Context) {
        guard verdict != .later else { return }
        defer { updateDeadline(&node) }
        let isAwaited = topicVerdicts[id] != nil
        topicVerdicts.set(id, to: nil)
        guard let entry = unjudged.remove(id) else { return node.judge(id, verdict) }
        let message = entry.message
        judged.insert(id, now: node.now)
        if isAwaited { node.judge(id, verdict) }
        guard !isAwaited || entry.outlined != nil else { return }
        if verdict == .reject {
            node.report(
                .invalidMessage.detailed("the consensus engine has rejected it", in: "validator message"),
                by: message.peer)
        }
        guard verdict == .accept, let outlined = entry.outlined ?? OutlinedMessage(message.bytes) else { return }
        offer(outlined, id: id, except: message.peer, &node)
        if !isAwaited, let channel, message.bytes.count <= channel.maxSmallBytes {
            node.publish(message.bytes, on: message.topic)
        }
    }

    package mutating func postpone(_ id: TopicMessageID) { unjudged.postpone(id) }

    /// Drops a message without a verdict. It is fetched again from the other peers that have it.
    package mutating func discard(_ id: TopicMessageID, _ node: inout Context) {
        if let entry = unjudged.remove(id) { discarded(entry, &node) }
        updateDeadline(&node)
    }

    private mutating func discarded(_ entry: UnjudgedMessages.Entry, _ node: inout Context) {
        let id = entry.message.id
        topicVerdicts.set(id, to: nil)
        node.emit(.discarded(entry.message))
        for peer in entry.announcers { downloads.announced(id, by: peer, now: node.now) }
    }

    /// Handles a new head, and redelivers the postponed messages. Call this after the engine has seen the change.
    package mutating func chainChanged(head: Hash32, finalized: UInt64, _ node: inout Context) {
        downloads.finalized = finalized
        offered.setHead(head, now: node.now)
        node.emit(.proposed(offered.bodies))
        resume(&node)
    }

    package mutating func resume(_ node: inout Context) {
        for message in unjudged.resumePostponed() { node.emit(.message(message)) }
    }

    private mutating func offer(
        _ message: OutlinedMessage, id: TopicMessageID, except source: Peer?, _ node: inout Context
    ) {
        var message = message
        // Peers skip proposals at or below their finalized block. The engine needs this message, so a forged low number
        // must not keep it from them.
        message.outline.number = max(message.outline.number, downloads.finalized + 1)
        guard offered.insert(message, id: id) else { return }
        node.emit(.proposed(offered.bodies))
        node.broadcast(BFTMessage(.have, about: id), to: node.peers.filter { $0 != source })
    }

    private mutating func deliver(_ entry: UnjudgedMessages.Entry, _ node: inout Context) {
        let id = entry.message.id
        if !isKnown(id) {
            unjudged.insert(entry, now: node.now)
            node.emit(.message(entry.message))
        }
        for peer in downloads.announcers(of: id) { unjudged.addAnnouncer(peer, of: id, among: node.peers) }
        downloads.cancel(id)
        for evicted in exchange(&unjudged.evicted, with: []) { discarded(evicted, &node) }
    }

    private func isKnown(_ id: TopicMessageID) -> Bool { judged.contains(id) || unjudged.contains(id) }

    // MARK: The topic

    package mutating func topicMessage(_ message: TopicMessage, _ node: inout Context) -> TopicVerdict {
        judged.expire(node.now)
        guard !judged.contains(message.id) else { return .ignore }
        topicVerdicts.set(message.id, to: node.now + Self.topicVerdictTimeout)
        deliver(UnjudgedMessages.Entry(message: message), &node)
        updateDeadline(&node)
        return .later
    }

    // MARK: Peers

    package mutating func peerJoined(_ peer: Peer, _ node: inout Context) {
        downloads.peerJoined(peer, now: node.now)
        // Only the newest 32 are announced: older messages belong to rounds that are over.
        for id in offered.current.suffix(32).reversed() { node.send(BFTMessage(.have, about: id), to: peer) }
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout Context) {
        downloads.peerLeft(peer)
        offered.peerLeft(peer)
    }

    package mutating func received(_ message: BFTMessage, from peer: Peer, _ node: inout Context) {
        let id = message.subject
        switch message.body {
        case .getOutline:
            return node.sendReliably(BFTMessage(offered.serve(nil, of: id, to: peer), about: id), to: [peer])
        case .getTransactions(let indices):
            let response = offered.serve(indices, of: id, to: peer, capacity: node.availableUploadBytes)
            return node.sendReliably(BFTMessage(response, about: id), to: [peer])
        case .have:
            judged.expire(node.now)
            unjudged.addAnnouncer(peer, of: id, among: node.peers)
            if !isKnown(id) { downloads.announced(id, by: peer, now: node.now) }
        case .outline(let outline): downloads.received(outline, of: id, from: peer, now: node.now)
        case .transactions(let list): downloads.received(list, of: id, from: peer, now: node.now)
        case .gone: downloads.end(id, from: peer)
        }
        if downloads.hasWork(for: peer, about: id, now: node.now) { node.emit(.needsPool) }
        updateDeadline(&node)
    }

    /// Continues the downloads.
    ///
    /// - Parameter isSyncing: if true, no download starts, because the engine couldn't use its result.
    package mutating func advance(pool: TransactionPool, blocks: BlockGossip, isSyncing: Bool, _ node: inout Context) {
        guard let topic = channel?.topic else { return }
        // A proposal may arrive after its block.
        let lowest = blocks.headNumber - min(blocks.headNumber, 1)
        downloads.advance(now: node.now) { CompactForm.Source(pool, blocks, number: lowest).visit($0) }
        if !isSyncing { downloads.start(now: node.now) }
        for action in exchange(&downloads.actions, with: []) {
            switch action {
            case .send(let message, let peer): node.send(message, to: peer)
            case .breach(let peer):
                node.report(
                    .invalidResponse.detailed("the response doesn't match the announced message", in: "Outline"),
                    by: peer)
                node.disconnect(peer, .protocolBreach)
            case .complete(let id, let outlined, let peer):
                node.run("rebuild a consensus message") {
                    let bytes = outlined.outline.filled(with: outlined.transactions)
                    let message = TopicMessage(topic: topic, id: id, bytes: bytes, from: peer)
                    return JobResult(
                        entry: UnjudgedMessages.Entry(message: message, outlined: outlined),
                        matchesID: Topics2Capability.messageID(bytes, topic) == id)
                }
            }
        }
        updateDeadline(&node)
    }

    package mutating func jobCompleted(_ result: JobResult, _ node: inout Context) {
        if result.matchesID { deliver(result.entry, &node) } else { downloads.breach(by: result.entry.message.peer) }
        node.emit(.needsPool)
    }

    package mutating func deadlineReached(_ node: inout Context) {
        while let id = topicVerdicts.popDue(node.now) { node.judge(id, .ignore) }
        unjudged.expire(now: node.now)
        nextPoll = nil
        node.emit(.needsPool)
    }

    private mutating func updateDeadline(_ node: inout Context) {
        nextPoll = downloads.isIdle ? nil : nextPoll ?? node.now + Self.pollInterval
        node.deadline = .earliest(topicVerdicts.next, unjudged.deadline, nextPoll)
    }
}
