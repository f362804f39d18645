public import KeyValue
public import NodeRecord
public import Primitives
public import SansIO

/// What a capability can see and do during one call.
///
/// Nothing here acts: each method appends an effect that the node carries out after the call, in order.
public struct CapabilityContext<C: Capability>: ~Copyable {
    /// The peers that share this capability, sorted by `id`.
    public let peers: [Peer]

    /// When to call `deadlineReached` next; nil for never. A capability with several timers keeps them in a
    /// `DeadlineHeap` and sets this to its `next`.
    public var deadline: Instant?

    @usableFromInline let slots: CapabilitySlots
    @usableFromInline var node: HostContext<C.Event>
    @usableFromInline var jobs: JobTable<C.JobResult>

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
    }

    /// Returns what the context was lent.
    @inlinable
    consuming func end() -> (node: HostContext<C.Event>, jobs: JobTable<C.JobResult>) { (node, jobs) }

    /// The time of this call on the node's own monotonic clock, for timers.
    @inlinable
    public var now: Instant { node.now }

    /// Unix time, to compare with timestamps that others have written.
    public var unixTime: Instant { node.wall.unixTime(at: node.now) }

    /// The node's randomness: the only source that a capability may use.
    public var random: NodeRandom {
        get { node.random }
        set { node.random = newValue }
    }

    /// The number of bytes that may be relayed now within the node's upload limits.
    @inlinable
    public var availableUploadBytes: Int { node.availableUploadBytes }

    /// Whether a response may be sent without `serve`: upload is unlimited, and the peer reads what it is sent.
    package func mayRespondAtOnce(to peer: Peer) -> Bool {
        node.availableUploadBytes == .max && !node.congested.contains(peer.connection)
    }

    /// The records that this capability keeps in the node's store. They touch the disk, so use them in jobs.
    public var records: Records { Records(node.store, owner: C.name.name) }

    /// Sends a message to one peer. Does nothing if the peer has disconnected.
    @inlinable
    public mutating func send(_ message: C.Message, to peer: Peer) { broadcast(message, to: [peer]) }

    /// Sends a message to several peers, or to all of `peers` if `receivers` is nil. The message is encoded and
    /// compressed once per version; peers with an older version come first.
    @inlinable
    public mutating func broadcast(_ message: C.Message, to receivers: [Peer]? = nil) {
        let receivers = receivers ?? peers
        for (offset, version) in slots.versions.enumerated() {
            var encoded: OutboundMessage?
            for peer in receivers where slots.version(of: peer.connection) == version {
                let outbound =
                    encoded ?? OutboundMessage(message, version: version, capability: slots.first + offset)
                encoded = outbound
                node.effects.append(.send(peer.connection, outbound))
            }
        }
    }

    /// Reports an offence of a peer to the peer book, which may end the connection.
    public mutating func report(_ offence: Offence, by peer: Peer) {
        node.effects.append(.offence(peer.connection, offence))
    }

    /// Credits a peer with a merit in the peer book, which makes it less likely to be rotated out.
    ///
    /// - Parameters:
    ///   - bytes: the size of what the peer sent on request.
    ///   - latency: the time from request to response.
    @inlinable
    public mutating func credit(_ merit: Merit, to peer: Peer, bytes: Int = 0, latency: Duration? = nil) {
        node.effects.append(.credit(peer.connection, merit, bytes: bytes, latency: latency))
    }

    /// Ends the connection for all capabilities.
    public mutating func disconnect(_ peer: Peer, _ reason: DisconnectReason) {
        node.effects.append(.disconnect(peer.connection, reason))
    }

    /// Completes the handshake with a peer, for a capability with `hasHandshake`: the peer gets a slot, and the other
    /// capabilities see it. The peer book may refuse it; then `peerLeft` follows.
    ///
    /// - Parameter isBehind: whether the peer said that its data is far behind this node's. In a local network whose
    ///   nodes are full, such a peer gets a slot for a short time all the same.
    public mutating func openSession(with peer: Peer, isBehind: Bool = false) {
        node.effects.append(.openSession(peer.connection, isBehind: isBehind))
    }

    /// Stops reading from a peer, for all capabilities, until `resume`: for a peer with more requests than the
    /// capability answers. Messages that are already under way still arrive.
    public mutating func pause(_ peer: Peer) {
        node.effects.append(.pause(peer.connection))
    }

    /// Reads from a paused peer again.
    public mutating func resume(_ peer: Peer) {
        node.effects.append(.resume(peer.connection))
    }

    /// Records that the handshake has shown the peer to be unusable, for the node's reports. Call `disconnect` to end
    /// the connection.
    ///
    /// - Parameters:
    ///   - label: one word, for metrics.
    ///   - reason: a sentence for people.
    public mutating func refuseSession(with peer: Peer, label: String, reason: String) {
        node.effects.append(.sessionRefused(peer.connection, label: label, reason: reason))
    }

    /// Runs `work` on a worker thread and hands its result to `jobCompleted`.
    ///
    /// `work` captures its inputs by value and runs synchronously. Results may arrive in another order than the jobs
    /// were started.
    public mutating func run(_ name: StaticString, _ work: @escaping @Sendable () -> C.JobResult) {
        node.effects.append(.run(jobs.add(name, work)))
    }

    /// Runs `work`, which builds a response for a peer, on a worker thread as soon as the upload budget has room for
    /// the response, and hands the result to `jobCompleted`. If the peer disconnects first, `work` may never run.
    ///
    /// `work` receives the number of bytes that the response may have: `bytes` if upload is unlimited, less if it is
    /// limited, and 0 if the request has waited too long. With 0, send an empty response rather than none.
    ///
    /// - Parameters:
    ///   - bytes: the maximum size of the response, roughly, before compression.
    ///   - since: when the request arrived.
    public mutating func serve(
        _ name: StaticString, to peer: Peer, bytes: Int, since: Instant,
        _ work: @escaping @Sendable (_ bytes: Int) -> C.JobResult
    ) {
        node.effects.append(.serve(jobs.add(name, to: peer.connection, bytes: bytes, since: since, work)))
    }

    /// Counts a message that went to fewer peers than intended because the upload budget was used up.
    public mutating func noteHeldBack() { node.effects.append(.heldBack) }

    /// Sets an entry of the node's own record (ENR), which other nodes read before they dial.
    ///
    /// - Parameter rlp: the value, one RLP item. All entries together may take 300 bytes; an entry that doesn't fit is
    ///   left out.
    public mutating func setRecordEntry(_ key: String, rlp: [UInt8]) {
        node.effects.append(.recordEntry(key, rlp: rlp))
    }

    /// Sends a request of an application's protocol to a node, which needn't be a peer, over discv5 (TALKREQ). The
    /// response arrives in `talkEnded`, with the same ticket.
    ///
    /// - Parameter message: some 1,100 bytes at most; a longer one isn't sent.
    public mutating func talk(
        _ protocolName: String, _ message: [UInt8], to contact: NodeContact, ticket: UInt64
    ) {
        node.effects.append(.talk(contact, protocolName: protocolName, message: message, ticket: ticket))
    }

    @usableFromInline mutating func answer(_ request: TalkRequest, with message: [UInt8]) {
        node.effects.append(.talkResponse(number: request.number, message: message))
    }

    /// Sets the filter for dial candidates. A node has one filter: the last one set.
    public mutating func setCandidateFilter(_ filter: any CandidateFilter) {
        node.effects.append(.candidateFilter(filter))
    }

    /// Keeps a connection to a node, whatever the number of peers, until `removeStaticPeer`.
    public mutating func addStaticPeer(_ contact: NodeContact) { node.effects.append(.keepPeer(contact)) }

    /// Makes a static peer an ordinary dial candidate again.
    public mutating func removeStaticPeer(_ id: NodeID) { node.effects.append(.dropPeer(id)) }

    /// Adds nodes that a peer has named to the dial candidates, as unverified addresses.
    public mutating func addCandidates(_ contacts: [NodeContact], from peer: Peer) {
        node.effects.append(.heard(contacts, from: peer.connection))
    }

    /// Answers a command that expects a reply.
    public mutating func reply<Answer>(_ answer: Answer, to receiver: ReplyTo<Answer>) {
        node.effects.append(.reply(receiver.reply(answer)))
    }

    /// Emits an event to the program that runs the node.
    @inlinable
    public mutating func emit(_ event: C.Event) {
        node.effects.append(.event(event))
    }

    /// Subscribes to a topic: its messages, which may come from nodes any number of hops away, arrive in
    /// `topicMessage`. Does nothing if another capability of this node owns the topic, or if the node has reached its
    /// maximum number of topics.
    public mutating func subscribe(to topic: Topic) {
        node.effects.append(.topic(.subscribe(topic)))
    }

    /// Ends a subscription of this capability.
    public mutating func unsubscribe(from topic: Topic) {
        node.effects.append(.topic(.unsubscribe(topic)))
    }

    /// Publishes a message on a topic that this capability subscribed to, to all other subscribed nodes. Equal bytes
    /// are one message, which is sent only once: include something unique.
    public mutating func publish(_ bytes: [UInt8], on topic: Topic) {
        node.effects.append(.topic(.publish(topic, bytes)))
    }

    /// Gives the verdict on a `topicMessage` that was answered with `later`.
    public mutating func judge(_ message: TopicMessage, _ verdict: TopicVerdict) { judge(message.id, verdict) }

    /// Gives the verdict on a message by its id, for callers that kept only the id.
    public mutating func judge(_ id: TopicMessageID, _ verdict: TopicVerdict) {
        node.effects.append(.topic(.judge(id, verdict)))
    }
}
