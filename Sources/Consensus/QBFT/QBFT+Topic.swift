import StarlingConsensusAPI
public import StarlingDevP2P
import StarlingSansIO
import StarlingStorage

// The messages of `sendToValidators`, which all nodes of the chain relay.
//
//     step | id | payload
//
// Nodes relay identical bytes only once. So the step is 0 in the first broadcast, and derived from the time in
// rebroadcasts, which reach nodes that missed the message.
extension QBFT {
    public static let validatorTopic = Topic("istanbul/votes")

    /// The time in units of the request timeout, from 1 to 255.
    func step(at time: Instant) -> UInt8 {
        UInt8(truncatingIfNeeded: 1 + time.unixSeconds / settings.requestTimeout % 255)
    }

    /// Whether a step is current, allowing for some clock skew. Otherwise anyone could have the same message relayed
    /// 255 times.
    private func isTimely(_ step: UInt8, at now: Instant) -> Bool {
        step == 0 || [0, 1, 254].contains((255 + Int(step) - Int(self.step(at: now))) % 255)
    }

    public mutating func topicMessage(
        _ message: TopicMessage, _ node: inout CapabilityContext<Self>
    ) -> TopicVerdict {
        let parts = message.bytes.prefix(2)
        guard let step = parts.first, let id = parts.dropFirst().first,
            let decoded = try? QBFTMessage(id: id, payload: message.bytes.dropFirst(2))
        else { return .reject }
        guard decoded.height >= chain.head.number, !queue.isRelayed(decoded, step: step) else { return .ignore }
        // Drop the message unchecked if its step isn't current, or if the peer has used up its quota of `useless`
        // messages. Unlike `.ignore`, `discard` doesn't mark it as seen, so a later copy or another peer's still
        // arrives.
        guard isTimely(step, at: node.unixTime), !useless.isExceeded(by: message.peer.connection, now: node.now) else {
            return discard(message.id)
        }
        // This node may have it directly from its author, but other nodes still need it.
        if queue.isKnown(decoded) { return .accept }
        // `postpone` has the node deliver a message for a later height again when the chain changes.
        if queue.isEarly(decoded, at: chain.head.number + 1) { return postpone(message) }
        let entry = MessageQueue.Entry(message: decoded, source: .topic(message.id, message.peer), step: step)
        guard queue.append(entry, at: chain.head.number + 1) || queue.evicted.contains(message.id) else {
            return .ignore
        }
        // The verdict follows when a job has checked the queued message.
        check(&node)
        return .later
    }
}
