package import StarlingDevP2P
import StarlingSansIO

/// The wait of a stopping node until its peers have received its one-way messages and responses.
struct Drain: Sendable {
    let ticket: UInt64
    /// The peers that have neither responded nor left.
    var awaited: Set<ConnectionID>
    /// Whether a peer that was sent one-way messages has left without a response.
    var hasLostPeer: Bool = false
}

// A request follows the earlier messages on their connection, and one without a handler is refused at once. So its response
// confirms that they have arrived, over any transport or relay.
extension MessageProtocol {
    /// The peers that a drain, or else a flush of topics, waits for.
    package var awaitedPeers: Set<ConnectionID> {
        drain.flatMap { $0.awaited.isEmpty ? nil : $0.awaited } ?? Set(topics.awaitedNeighbours.map(\.connection))
    }

    /// Refuses further messages, and asks each peer for a confirmation.
    mutating func beginDrain(_ ticket: UInt64, _ node: inout Context) {
        let waiting = pending.tickets { $0.sendsMessage }
        for ticket in waiting { pending.fail(ticket, .stopped, &node) }
        let peers = node.peers.filter(isEstablished)
        let probe = Envelope(name: "", value: EncodedValue(values: [], shape: []))
        node.broadcast(MessageFrame(.request(id: ticket, probe)), to: peers)
        drain = Drain(ticket: ticket, awaited: Set(peers.map(\.connection)))
        if peers.isEmpty { pending.succeed(ticket, .init(), &node) }
    }

    /// Stops waiting for a peer that has responded or left.
    ///
    /// - Parameter mayLackMessages: whether it has left while it owed credit for one-way messages.
    mutating func endDrain(of peer: Peer, mayLackMessages: Bool = false, _ node: inout Context) {
        guard drain?.awaited.remove(peer.connection) != nil else { return }
        if mayLackMessages { drain?.hasLostPeer = true }
        guard let drain, drain.awaited.isEmpty else { return }
        if drain.hasLostPeer { return pending.fail(drain.ticket, .disconnected, &node) }
        pending.succeed(drain.ticket, .init(), &node)
    }
}

extension MessageCommand.Operation {
    /// Whether the operation completes before its message has arrived.
    var sendsMessage: Bool {
        switch self {
        case .send, .topic(.publish): true
        default: false
        }
    }
}
