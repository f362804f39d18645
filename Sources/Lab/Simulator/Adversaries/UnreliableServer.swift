package import StarlingDevP2P
import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

/// Responses that wait until they are due.
private struct HeldResponses {
    private var held: [(action: AdversaryAction, due: Instant)] = []

    mutating func hold(_ actions: [AdversaryAction], until due: Instant) { held += actions.map { ($0, due) } }

    mutating func takeDue(now: Instant) -> [AdversaryAction] {
        defer { held.removeAll { $0.due <= now } }
        return held.filter { $0.due <= now }.map(\.action)
    }
}

/// Serves a number of requests well, and then hangs, trickles or breaks the connection. It never sends false data.
package struct UnreliableServer: Behaviour, CustomStringConvertible {
    private enum Fault {
        case hangs, leaves
        /// It sends one item per response, after this many milliseconds.
        case trickles(Int)
    }

    /// The requests that the fault affects.
    package enum Requests {
        case all, headers, bodies, receipts, state
    }

    package var period: Duration? { .milliseconds(100) }

    private let fault: Fault
    private let requests: Requests
    private let goodCount: Int
    private var served: Int = 0
    private var good: ClientBehaviour = .init(.geth.limited(toItems: 1_024))
    private var tiny: ClientBehaviour = .init(.geth.limited(toItems: 1))
    private var held: HeldResponses = .init()

    /// Draws the fault, and how many requests are served first.
    package init(_ requests: Requests, random: inout NodeRandom) {
        let faults: [Fault] = [.hangs, .hangs, .leaves] + [300, 1_400, 4_000, 12_000].map(Fault.trickles)
        fault = faults.randomElement(using: &random) ?? .hangs
        self.requests = requests
        goodCount = [0, 1, 2, 3, 5, 15].randomElement(using: &random) ?? 0
    }

    package var description: String {
        let verb =
            switch fault {
            case .hangs: "hangs"
            case .leaves: "leaves"
            case .trickles(let milliseconds): "trickles every \(milliseconds) ms"
            }
        return "peer that \(verb) after \(goodCount) requests (\(requests))"
    }

    package mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction] {
        guard affects(incoming) else { return good.incoming(incoming, at: node) }
        served += 1
        guard served > goodCount else { return good.incoming(incoming, at: node) }
        switch fault {
        case .hangs: return []
        case .leaves: return [.bytes([UInt8](repeating: 0, count: 32), to: incoming.connection)]
        case .trickles(let milliseconds):
            held.hold(tiny.incoming(incoming, at: node), until: incoming.now + .milliseconds(milliseconds))
            return []
        }
    }

    private func affects(_ incoming: IncomingMessage) -> Bool {
        let kind: Requests? =
            switch incoming.ethID {
            case .getBlockHeaders: .headers
            case .getBlockBodies: .bodies
            case .getReceipts: .receipts
            default: incoming.capability.name == "snap" && incoming.id % 2 == 0 ? .state : nil
            }
        return kind != nil && (requests == .all || requests == kind)
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        good.outgoing(outgoing, by: node)
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] { held.takeDue(now: now) }
}

/// An honest but busy node, which responds like another client after a delay.
package struct SlowServer: Behaviour {
    package var period: Duration? { .milliseconds(100) }

    private var client: ClientBehaviour
    private let delay: Duration
    private var held: HeldResponses = .init()

    package init(_ profile: ClientProfile, delay: Duration) {
        var profile = profile
        // Only limited responses to state requests are the behaviour's own.
        profile.maxStateBytes = profile.maxStateBytes ?? 512 << 10
        client = ClientBehaviour(profile)
        self.delay = delay
    }

    package mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction] {
        held.hold(client.incoming(incoming, at: node), until: incoming.now + delay)
        return []
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        client.outgoing(outgoing, by: node)
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] { held.takeDue(now: now) }
}
