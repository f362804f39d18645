public import StarlingKeyValue
public import StarlingNodeRecord
public import StarlingPrimitives
public import StarlingSansIO

/// A capability's interface to the node for the duration of one call.
///
/// Methods don't take effect immediately: each queues an effect, and the node performs the effects in order after the
/// call returns.
public struct CapabilityContext<C: Capability>: ~Copyable {
    /// The peers that share this capability, sorted by `id`.
    public let peers: [Peer]

    /// When to call `deadlineReached` next; nil for never. A capability with several timers keeps them in a
    /// `DeadlineHeap` and sets this to its `next`.
    public var deadline: Instant?

    @usableFromInline let slots: CapabilitySlots
    @usableFromInline var node: HostContext<C.Event>
    @usableFromInline var jobs: JobTable<C.JobResult>
    /// The number of effects that `node.pacing` has counted; nil unless `canSend` was called.
    @usableFromInline var countedEffects: Int?

    @inlinable
    init(
        node: consuming HostContext<C.Event>, peers: [Peer], deadline: Instant?, slots: CapabilitySlots,
        jobs: consuming JobTable<C.JobResult>
    ) {
        self.node = node
        self.peers = peers
        self.deadline = deadline
        self.slots = slots
        self.jobs = jobs
        countedEffects = nil
    }

    /// Ends the call, and returns the host context and the job table that this context took over for it.
    @inlinable
    consuming func end() -> (node: HostContext<C.Event>, jobs: JobTable<C.JobResult>) {
        if countedEffects != nil { countSends() }
        return (node, jobs)
    }

    @usableFromInline mutating func countSends() {
        var pacing = node.pacing.take() ?? SendPacing()
        pacing.count(node.effects[(countedEffects ?? 0)...])
        node.pacing = pacing
        countedEffects = node.effects.count
    }

    /// The time of this call on the node's monotonic clock. Use it for timers.
    @inlinable
    public var now: Instant { node.now }

    /// The wall-clock time as Unix time. Use it to compare with timestamps from other nodes.
    public var unixTime: Instant { node.wall.unixTime(at: node.now) }

    /// The node's random number generator. A capability must not use any other.
    public var random: NodeRandom {
        get { node.random }
        set { node.random = newValue }
    }

    /// The number of bytes that may be relayed now within the node's upload limits.
    @inlinable
    public var availableUploadBytes: Int { node.availableUploadBytes }

    /// Whether a large message is moving slowly to or from a peer.
    package func isTransferring(with peer: Peer) -> Bool {
        node.congested.contains(peer.connection) || node.downlink.isArriving(from: peer.connection, now: node.now)
    }

    /// Whether a response may be sent without `serve`: upload is unlimited, and the peer's connection isn't congested.
    package func mayRespondAtOnce(to peer: Peer) -> Bool {
        node.availableUploadBytes == .max && !node.congested.contains(peer.connection)
    }

    /// This capability's persistent records in the node's store. Access does disk I/O, so use them only in jobs.
    public var records: Records { Records(node.store, owner: C.name.name) }

    /// The node's whole store, for jobs.
    package var store: any KeyValueStore { node.store }

    /// Returns whether a peer takes another message now. If not, `peerWritable` is called when it does.
    ///
    /// Use it to send bulk data at the speed of the link: a connection is closed if 24 MiB wait for it. The messages that follow in
    /// the same call are never dropped for an upload limit.
    public mutating func canSend(to peer: Peer) -> Bool {
        guard slots.version(of: peer.connection) != nil else { return false }
        countSends()
        let isBehind = node.congested.contains(peer.connection) || node.throttled.contains(peer.connection)
        if !isBehind, node.pacing?.hasRoom(for: peer.connection, available: node.availableUploadBytes) == true {
            return true
        }
        node.effects.append(.awaitWritable(peer.connection, index: slots.first))
        return false
    }

    /// Sends a message to one peer. Does nothing if the peer has disconnected. A message above the capability's `limits` isn't sent,
    /// and the node logs a warning.
    @inlinable
    public mutating func send(_ message: C.Message, to peer: Peer) { broadcast(message, to: [peer]) }

    /// Sends a message to several peers, or to all of `peers` if `receivers` is nil. The message is encoded and
    /// compressed once per version; peers with an older version come first.
    @inlinable
    public mutating func broadcast(_ message: C.Message, to receivers: [Peer]? = nil) {
        broadcast(message, to: receivers ?? peers, gossipKeys: [])
    }

    /// Sends a message that an upload limit may delay, but not drop.
    package mutating func sendReliably(_ message: C.Message, to receivers: [Peer]) {
        broadcast(message, to: receivers, gossipKeys: [], mustArrive: true)
    }

    /// Sends a message. The last three parameters set the properties of its `OutboundMessage`.
    @inlinable
    package mutating func broadcast(
        _ message: C.Message, to receivers: [Peer], gossipKeys: [UInt64], keepsDuplicates: Bool = false,
        mustArrive: Bool = false
    ) {
        for (offset, version) in slots.versions.enumerated() {
            var encoded: OutboundMessage?
            for peer in receivers where slots.version(of: peer.connection) == version {
                var outbound: OutboundMessage =
                    encoded ?? OutboundMessage(message, version: version, capability: slots.first + offset)
                outbound.gossipKeys = gossipKeys
                outbound.keepsDuplicates = keepsDuplicates
                if mustArrive || countedEffects != nil { outbound.mustArrive = true }
                encoded = outbound
                node.effects.append(.send(peer.connection, outbound))
            }
        }
    }

    /// Reports a peer's offence to the peer book, which may close the connection.
    public mutating func report(_ offence: Offence, by peer: Peer) {
        node.report(offence, by: peer, of: slots.name)
    }

    /// Credits a peer with a merit in the peer book, which makes it less likely to be rotated out.
    ///
    /// - Parameters:
    ///   - bytes: the size of the peer's response.
    ///   - latency: the time from request to response.
    @inlinable
    public mutating func credit(_ merit: Merit, to peer: Peer, bytes: Int = 0, latency: Duration? = nil) {
        node.effects.append(.credit(peer.connection, merit, bytes: bytes, latency: latency))
    }

    /// Closes the peer's connection for all capabilities.
    public mutating func disconnect(_ peer: Peer, _ reason: DisconnectReason) {
        node.effects.append(.disconnect(peer.connection, reason))
    }

    /// Completes the handshake of a capability with `hasHandshake`: the peer gets a slot and becomes visible to other
    /// capabilities. If the peer book refuses the peer, `peerLeft` follows.
    ///
    /// - Parameter isBehind: whether the peer reported that it is far behind this node. On a local network, such a peer
    ///   gets a temporary slot even if all slots are taken.
    public mutating func openSession(with peer: Peer, isBehind: Bool = false) {
        node.effects.append(.openSession(peer.connection, isBehind: isBehind))
    }

    /// Stops reading from a peer, for all capabilities, until `resume`. Use it to apply backpressure to a peer that
    /// sends requests faster than they are served. Messages already in flight are still delivered.
    public mutating func pause(_ peer: Peer) {
        node.effects.append(.pause(peer.connection))
    }

    /// Resumes reading from a paused peer.
    public mutating func resume(_ peer: Peer) {
        node.effects.append(.resume(peer.connection))
    }

    /// Records a failed handshake for the node's diagnostics. Call `disconnect` to close the connection.
    ///
    /// - Parameters:
    ///   - label: one word, for metrics.
    ///   - reason: a human-readable sentence.
    public mutating func refuseSession(with peer: Peer, label: String, reason: String) {
        node.effects.append(.sessionRefused(peer.connection, label: label, reason: reason))
    }

    /// Runs `work` on a worker thread and passes its result to `jobCompleted`.
    ///
    /// `work` captures its inputs by value and runs synchronously. Jobs may complete out of order.
    public mutating func run(_ name: StaticString, _ work: @escaping @Sendable () -> C.JobResult) {
        node.effects.append(.run(jobs.add(name, work)))
    }

    /// Runs `work` on a worker thread to build a response, as soon as the upload budget allows, and passes the result
    /// to `jobCompleted`. If the peer disconnects first, `work` may never run.
    ///
    /// `work` receives the response's size limit: `bytes` if upload is unlimited, less if it is limited, and 0 if the
    /// request has waited too long. With 0, send an empty response rather than none. The time that `work` takes is
    /// charged to the peer, but a job can't be interrupted, so bound its work too.
    ///
    /// - Parameters:
    ///   - bytes: the approximate maximum size of the response, before compression.
    ///   - since: when the request arrived.
    public mutating func serve(
        _ name: StaticString, to peer: Peer, bytes: Int, since: Instant,
        _ work: @escaping @Sendable (_ bytes: Int) -> C.JobResult
    ) {
        serve(name, to: peer, bytes: bytes, since: since, isIndivisible: false, work)
    }

    /// Runs a job that builds a response; see `ServingJob.isIndivisible`.
    package mutating func serve(
        _ name: StaticString, to peer: Peer, bytes: Int, since: Instant, isIndivisible: Bool,
        _ work: @escaping @Sendable (_ bytes: Int) -> C.JobResult
    ) {
        var job = jobs.add(name, to: peer.connection, bytes: bytes, since: since, work)
        job.isIndivisible = isIndivisible
        node.effects.append(.serve(job))
    }

    /// Records that a message was sent to fewer peers than intended because the upload budget was exhausted.
    public mutating func noteHeldBack() { node.effects.append(.heldBack) }

    /// Sets an entry of the node's own record (ENR), which other nodes read before they dial.
    ///
    /// - Parameter rlp: the value, one RLP item. The whole record, including its signature, is limited to 300 bytes; an
    ///   entry that doesn't fit is omitted.
    public mutating func setRecordEntry(_ key: String, rlp: [UInt8]) {
        node.effects.append(.recordEntry(key, rlp: rlp))
    }

    /// Sends a discv5 TALKREQ to a node, which need not be a peer. The response is passed to `talkEnded` with the same
    /// ticket.
    ///
    /// - Parameter message: at most about 1,100 bytes; a longer message is not sent.
    public mutating func talk(
        _ protocolName: String, _ message: [UInt8], to contact: NodeContact, ticket: UInt64
    ) {
        node.effects.append(.talk(contact, protocolName: protocolName, message: message, ticket: ticket))
    }

    @usableFromInline mutating func answer(_ request: TalkRequest, with message: [UInt8]) {
        node.effects.append(.talkResponse(number: request.number, message: message))
    }

    /// Sets the node's filter for dial candidates, replacing any previous filter.
    public mutating func setCandidateFilter(_ filter: any CandidateFilter) {
        node.effects.append(.candidateFilter(filter))
    }

    /// Adds a static peer: the node stays connected to it, regardless of the peer limit, until `removeStaticPeer`.
    public mutating func addStaticPeer(_ contact: NodeContact) { node.effects.append(.keepPeer(contact)) }

    /// Removes a static peer: disconnects it, and removes it from the trusted nodes and dial candidates.
    public mutating func removeStaticPeer(_ id: NodeID) { node.effects.append(.dropPeer(id)) }

    /// Adds nodes that a peer has advertised to the dial candidates, as unverified addresses.
    public mutating func addCandidates(_ contacts: [NodeContact], from peer: Peer) {
        node.effects.append(.heard(contacts, from: peer.connection))
    }

    /// Sends the reply to a command.
    public mutating func reply<Answer>(_ answer: Answer, to receiver: ReplyTo<Answer>) {
        node.effects.append(.reply(receiver.reply(answer)))
    }

    /// Emits an event to the application.
    @inlinable
    public mutating func emit(_ event: C.Event) {
        node.effects.append(.event(event))
    }

    /// Subscribes to a topic: its messages, which may come from nodes any number of hops away, arrive in
    /// `topicMessage`. If another capability of this node owns the topic, or if the node has reached its maximum
    /// number of topics, `topicEvent` receives `refused`.
    public mutating func subscribe(to topic: Topic) {
        node.effects.append(.topic(.subscribe(topic)))
    }

    /// Ends a subscription of this capability.
    public mutating func unsubscribe(from topic: Topic) {
        node.effects.append(.topic(.unsubscribe(topic)))
    }

    /// Publishes a message to all other subscribers of a topic that this capability subscribes to. Messages are
    /// deduplicated by content, so include something unique, such as a sequence number.
    ///
    /// If the message is too large, or the capability doesn't subscribe to the topic, `topicEvent` receives `refused`.
    public mutating func publish(_ bytes: [UInt8], on topic: Topic) {
        node.effects.append(.topic(.publish(topic, bytes)))
    }

    /// Forwards a message of a typed topic (`Topic.isTyped`) marked as unvalidated, so that receivers don't penalize
    /// this node for the content. Call it instead of giving a verdict.
    package mutating func forwardUnvalidated(_ message: TopicMessage) { publish(message.bytes, on: message.topic) }

    /// Reports the validation result for a message for which `topicMessage` returned `later`.
    public mutating func judge(_ message: TopicMessage, _ verdict: TopicVerdict) { judge(message.id, verdict) }

    /// Reports the validation result for the message with this id.
    public mutating func judge(_ id: TopicMessageID, _ verdict: TopicVerdict) {
        node.effects.append(.topic(.judge(id, verdict)))
    }
}
