package import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// This node's end of a circuit: an RLPx connection that is carried in messages to and from a relay.
///
/// It is a class because `PeerConnection` can't be copied, and `@unchecked Sendable` because only the node that handles
/// inputs changes it.
final class Tunnel: @unchecked Sendable {
    let id: ConnectionID
    let relay: Peer
    let circuit: UInt64
    let node: NodeID
    private var connection: PeerConnection
    /// Output that waits for Credit.
    private var unsent: ArraySlice<UInt8> = []
    private var credit = ReachMessage.window
    /// The number of received bytes that haven't been credited yet.
    private var uncredited = 0
    private var isPaused = false

    init(_ id: ConnectionID, relay: Peer, circuit: UInt64, node: NodeID, _ connection: consuming PeerConnection) {
        (self.id, self.relay, self.circuit, self.node) = (id, relay, circuit, node)
        self.connection = connection
    }

    var deadline: Instant? { connection.deadline }

    func receive(_ bytes: ArraySlice<UInt8>, now: Instant) {
        uncredited += bytes.count
        if uncredited <= ReachMessage.window { connection.receive(bytes, now: now) } else { close(now: now) }
    }

    func credited(_ count: UInt32) { credit = min(credit + Int(count), ReachMessage.window) }

    func close(now: Instant) { connection.remoteClosed(now: now) }

    func deadlineReached(now: Instant) { connection.deadlineReached(now: now) }

    func perform(_ order: TunnelOrder, now: Instant) {
        switch order {
        case .send(let messages): connection.send(messages, now: now)
        case .disconnect(let reason): connection.disconnect(reason, now: now)
        case .demandAnswer: connection.demandAnswer(now: now)
        case .pause(let isPaused): self.isPaused = isPaused
        }
    }

    /// Emits the pending events and output.
    ///
    /// - Returns: false if the connection has ended.
    func drainEffects(_ out: inout Outbox<ReachEffect>, now: Instant) -> Bool {
        while connection.hasEvents, !isPaused || connection.wantsClose {
            out.append(.connection(id, connection.takeEvents(now: now)))
        }
        write(&out, now: now)
        guard !connection.wantsClose else {
            out.append(.send(.close(circuit: circuit), to: relay.connection))
            return false
        }
        if uncredited >= ReachMessage.window / 4, !connection.hasEvents {
            out.append(.send(.credit(circuit: circuit, UInt32(uncredited)), to: relay.connection))
            uncredited = 0
        }
        if case let bytes = connection.takeWrittenBytes(), bytes > 0 { out.append(.written(id, bytes: bytes)) }
        return true
    }

    private func write(_ out: inout Outbox<ReachEffect>, now: Instant) {
        while credit > 0, !unsent.isEmpty || connection.hasBytes {
            if unsent.isEmpty { unsent = connection.takeBytes()[...] }
            let part = unsent.prefix(min(credit, ReachMessage.maxData))
            unsent = part.count < unsent.count ? unsent.dropFirst(part.count) : []
            credit -= part.count
            connection.outputProgressed(now: now)
            out.append(.send(.data(circuit: circuit, part), to: relay.connection))
        }
    }
}

/// A command for a relayed connection.
package enum TunnelOrder: Sendable {
    case send([OutboundMessage])
    case disconnect(DisconnectReason)
    case demandAnswer
    case pause(Bool)
}

extension ConnectionID {
    /// The ID of the n-th relayed connection. Drivers never see these IDs.
    init(relayed n: UInt64) { self.init(rawValue: 1 << 63 | n << 1 | 1) }

    package var isRelayed: Bool { rawValue >> 63 == 1 }
}
