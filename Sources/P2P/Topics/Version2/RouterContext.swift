import StarlingDevP2P
import StarlingSansIO

/// The state that all topics of a node share, and their output.
struct RouterContext: Sendable {
    /// How long an ID is remembered. It is six times as long as a message is stored, which allows for a chain of slow nodes.
    let memory: Duration
    var now = Instant(nanoseconds: 0)
    /// Whether the upload limit has capacity for messages that nobody has requested.
    var mayPush: Bool = true
    var credits: [ConnectionID: ConnectionCredit] = [:]
    /// The messages that were received or published.
    var seen: RecentSet<TopicMessageID>
    /// The IDs of the losses that were reported or disproved. They are separate from `seen`, so that a false report
    /// can't suppress a message.
    var settled: RecentSet<TopicMessageID>

    var outgoing: [(message: Topics2Message, receiver: ConnectionID)] = []
    var offences: [(offence: Offence, peer: ConnectionID)] = []
    var events: [Topics2Capability.Event] = []

    init(timeoutScale: Int) {
        memory = .seconds(240) * timeoutScale
        seen = RecentSet(capacity: 1 << 19, lifetime: memory)
        settled = RecentSet(capacity: 1 << 18, lifetime: memory)
    }

    func credit(of connection: ConnectionID) -> Int { credits[connection]?.available ?? 0 }

    func window(of connection: ConnectionID) -> Int { credits[connection]?.window ?? 0 }

    func targetDelay(of connection: ConnectionID) -> Duration { credits[connection]?.targetDelay ?? .zero }

    /// Estimates the queueing delay that other connections cause on this node's downlink. It is the largest target
    /// delay of a late peer, because a sender that saturates the link sizes its window for that delay.
    func downlinkDelay(for connection: ConnectionID) -> Duration {
        guard credits[connection]?.isSlow(now: now) == true else { return .zero }
        return credits.reduce(.zero) {
            $1.key != connection && $1.value.lateUntil > now ? max($0, $1.value.targetDelay) : $0
        }
    }

    mutating func send(_ message: Topics2Message, to connection: ConnectionID) {
        credits[connection]?.sent(message.cost, now: now)
        outgoing.append((message, connection))
    }

    mutating func send(_ body: Topics2Message.Body, to neighbour: Neighbour) {
        send(.topic(neighbour.number, body), to: neighbour.connection)
    }
}

/// A peer's subscription to one of this node's topics.
struct Neighbour: Sendable {
    let peer: Peer
    /// The peer's number for the subscription.
    let number: UInt64

    var connection: ConnectionID { peer.connection }
}
