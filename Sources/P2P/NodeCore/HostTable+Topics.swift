import DequeModule
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingTopics

// Routes requests and events between the registered hosts, `topics/2` and `st.piece/1`.
extension HostTable {
    /// Performs a host's request for a topic.
    ///
    /// - Parameter key: the node key, which signs the manifests of large messages.
    mutating func perform(
        _ request: TopicRequest, of host: HostID, key: PrivateKey, _ node: inout HostContext<any Sendable>
    ) {
        let owner = roster.position(of: host)
        switch request {
        case .subscribe(let topic):
            withTopics2(&node) { $0.subscribe(to: topic, owner: owner, &$1) }
            guard let open = topics2.capability.subscription(to: topic, owner: owner), !open.publishers.isEmpty else {
                return
            }
            let publishers = Set(open.publishers.compactMap { Address($0.bytes.suffix(Address.byteCount)) })
            withPieces(&node) {
                $0.subscribe(to: PieceChannel(topic: topic), publishers: publishers, owner: .topic(topic), &$1)
            }
        case .unsubscribe(let topic):
            guard topics2.capability.subscription(to: topic, owner: owner) != nil else { return }
            withTopics2(&node) { $0.unsubscribe(from: topic, &$1) }
            withPieces(&node) { $0.unsubscribe(from: PieceChannel(topic: topic), &$1) }
        case .publish(let topic, let bytes):
            let timestamp = node.wall.unixTime(at: node.now).unixSeconds
            var isInPieces = false
            if let manifest = topics2.capability.manifest(
                for: bytes, on: topic, owner: owner, key: key, timestamp: timestamp)
            {
                withPieces(&node) { isInPieces = $0.publish(manifest, payload: bytes, &$1) != nil }
            }
            withTopics2(&node) { $0.publish(bytes, on: topic, owner: owner, isInPieces: isInPieces, &$1) }
        case .judge(let id, let verdict):
            withTopics2(&node) { $0.judge(id, verdict, owner: owner, &$1) }
        }
    }

    mutating func discard(_ message: TopicMessage, _ node: inout HostContext<any Sendable>) {
        withTopics2(&node) { $0.discard(message, &$1) }
    }

    /// Passes an event of `topics/2` to the topic's owner.
    mutating func deliver(_ event: Topics2Capability.Event, _ node: inout HostContext<any Sendable>) {
        switch event {
        case .message(let message, let owner): call(roster.hosts[owner], .topicMessage(message), &node)
        case .change(let change, let owner): notify(roster.hosts[owner], of: change, &node)
        }
    }

    /// Returns the operator's copy of an event that means a loss, because the topic's owner may disregard it.
    func notice(for event: Topics2Capability.Event) -> KernelEffect? {
        guard case .change(let change, let owner) = event, change.kind == .lagged || change.kind == .refused else {
            return nil
        }
        return self[roster.hosts[owner]].map { .topicEvent(change, owner: $0.eventName) }
    }

    /// Performs a host's request for its own channel.
    mutating func perform(_ request: PieceRequest, of host: HostID, _ node: inout HostContext<any Sendable>) {
        let owner = roster.position(of: host)
        // A manifest must precede the host's announcements, or peers would request the whole payload.
        let pending = exchange(&roster.effects, with: [])
        withPieces(&node) { pieces, node in
            switch request {
            case .subscribe(let channel, let publishers):
                pieces.subscribe(to: channel, publishers: publishers, owner: .host(owner), &node)
            case .publish(let manifest, let payload): _ = pieces.publish(manifest, payload: payload, &node)
            }
        }
        roster.effects.append(contentsOf: pending)
    }

    /// Passes an event of `st.piece/1` to the owner of its channel.
    mutating func deliver(_ event: PieceEvent, _ node: inout HostContext<any Sendable>) {
        switch event.owner {
        case .topic(let topic): withTopics2(&node) { $0.handle(event, on: topic, &$1) }
        case .host(let position): call(roster.hosts[position], .commandReceived(HostCommand.pieces(event)), &node)
        }
    }

    /// Whether an event is a manifest, whose effects must be performed before an announcement that follows it.
    func isManifest(_ event: ConnectionEvent) -> Bool {
        guard case .message(let index, let id, _) = event else { return false }
        return id == PiecesMessage.Kind.manifest.rawValue && index == pieces.index
    }

    private mutating func withTopics2(
        _ node: inout HostContext<any Sendable>,
        _ body: (inout Topics2Capability, inout Topics2Capability.Context) -> Void
    ) {
        roster.enqueue(topics2.run(&node, body), from: .topics2, as: HostEvent.topics2)
    }

    private mutating func withPieces(
        _ node: inout HostContext<any Sendable>,
        _ body: (inout PiecesCapability, inout CapabilityContext<PiecesCapability>) -> Void
    ) {
        roster.enqueue(pieces.run(&node, body), from: .pieces, as: HostEvent.pieces)
    }
}
