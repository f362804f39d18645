package import DevP2P
import Primitives
import SansIO

/// This node's end of a circuit: an RLPx connection whose bytes are messages to and from a relay.
///
/// It is a class because `PeerConnection` can't be copied, and `@unchecked Sendable` because only the node that handles inputs
/// changes it.
final class Tunnel: @unchecked Sendable {
    let id: ConnectionID
    let relay: Peer
    let circuit: UInt64
    let node: NodeID
    private var machine: PeerConnection
    /// Output that waits for Credit.
    private var unsent: ArraySlice<UInt8> = []
    private var credit = ReachMessage.window
    /// The number of bytes that were received, and not credited.
    private var owed = 0
    private var isPaused = false
    private var isCongested = false

    init(_ id: ConnectionID, relay: Peer, circuit: UInt64, node: NodeID, _ machine: consuming PeerConnection) {
        (self.id, self.relay, self.circuit, self.node) = (id, relay, circuit, node)
        self.machine = machine
    }

    var deadline: Instant? { machine.deadline }

    func receive(_ bytes: ArraySlice<UInt8>, now: Instant) {
        owed += bytes.count
        if owed <= ReachMessage.window { machine.receive(bytes, now: now) } else { close(now: now) }
    }

    func credited(_ count: UInt32) { credit = min(credit + Int(count), ReachMessage.window) }

    func close(now: Instant) { machine.remoteClosed(now: now) }

    func deadlineReached(now: Instant) { machine.deadlineReached(now: now) }

    func perform(_ order: TunnelOrder, now: Instant) {
        switch order {
        case .send(let messages): machine.send(messages, now: now)
        case .disconnect(let reason): machine.disconnect(reason, now: now)
        case .demandAnswer: machine.demandAnswer(now: now)
        case .pause(let isPaused): self.isPaused = isPaused
        }
    }

    /// Passes on what there is to send and to report.
    ///
    /// - Returns: false if the connection has ended.
    func settle(_ out: inout Outbox<ReachEffect>, now: Instant) -> Bool {
        while machine.hasEvents, !isPaused || machine.wantsClose {
            out.append(.connection(id, machine.takeEvents(now: now)))
        }
        write(&out)
        guard !machine.wantsClose else {
            out.append(.send(.close(circuit: circuit), to: relay.connection))
            return false
        }
        if owed >= ReachMessage.window / 4, !machine.hasEvents {
            out.append(.send(.credit(circuit: circuit, UInt32(owed)), to: relay.connection))
            owed = 0
        }
        if isCongested ? !machine.hasBytes : machine.isCongested {
            isCongested.toggle()
            out.append(.congested(id, isCongested))
        }
        return true
    }

    private func write(_ out: inout Outbox<ReachEffect>) {
        while credit > 0, !unsent.isEmpty || machine.hasBytes {
            if unsent.isEmpty { unsent = machine.takeBytes()[...] }
            let part = unsent.prefix(min(credit, ReachMessage.maxData))
            unsent = part.count < unsent.count ? unsent.dropFirst(part.count) : []
            credit -= part.count
            out.append(.send(.data(circuit: circuit, part), to: relay.connection))
        }
    }
}

/// What a node wants of a connection, for one that goes through a relay.
package enum TunnelOrder: Sendable {
    case send([OutboundMessage])
    case disconnect(DisconnectReason)
    case demandAnswer
    case pause(Bool)
}

extension ConnectionID {
    /// The id of the n-th connection through a relay. No driver knows it.
    init(relayed n: UInt64) { self.init(rawValue: 1 << 63 | n << 1 | 1) }

    package var isRelayed: Bool { rawValue >> 63 == 1 }
}
