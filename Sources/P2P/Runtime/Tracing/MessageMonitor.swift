import NIOCore
import StarlingDevP2P
import StarlingPrimitives

/// Counts and times a node's messages by type, and passes them to its traces.
///
/// It is `@unchecked Sendable`: its mutable state is confined to the home loop.
final class MessageMonitor: MessageObserver, @unchecked Sendable {
    let traces: MessageTraces
    let watchdog: CallWatchdog = .init()

    /// The position of each capability's first message type in `totals`, and then their number.
    private let offsets: [Int]
    private var totals: [MessageTotals]
    private var peers: [ConnectionID: NodeID] = [:]
    /// The position of the message that is being handled, and when that began.
    private var current: (position: Int, start: UInt64)?

    init(_ capabilities: [CapabilityDescriptor]) {
        let kinds: [MessageKind] = capabilities.flatMap(MessageKind.all)
        offsets = capabilities.reduce(into: [0]) { $0.append($0[$0.count - 1] + Int($1.messageCount)) }
        totals = kinds.map { MessageTotals(kind: $0) }
        traces = MessageTraces(kinds: kinds)
    }

    /// The totals of the types that have occurred.
    var usedTotals: [MessageTotals] {
        totals.indices.filter { totals[$0].received | totals[$0].sent != 0 }.map { totals[$0] }
    }

    func opened(_ peer: Peer) { peers[peer.connection] = peer.id }

    func closed(_ connection: ConnectionID) { peers[connection] = nil }

    func sent(_ message: OutboundMessage, to connection: ConnectionID) {
        guard let position = position(of: message.id, in: message.capability) else { return }
        totals[position].sent &+= 1
        totals[position].sentBytes &+= UInt64(message.byteCount)
        if traces.isActive, let peer = peers[connection] { traces.record(.sent(message), at: position, peer: peer) }
    }

    func handling(_ id: UInt8, _ payload: [UInt8], of capability: Int, from connection: ConnectionID) {
        let now: UInt64 = NIODeadline.now().uptimeNanoseconds
        finish(at: now)
        guard let position = position(of: id, in: capability) else { return }
        current = (position, now)
        totals[position].received &+= 1
        totals[position].receivedBytes &+= UInt64(payload.count)
        if traces.isActive, let peer = peers[connection] { traces.record(.received(payload), at: position, peer: peer) }
    }

    func calling(_ host: CapabilityName?) { watchdog.calling(host) }

    func finishedHandling() { finish(at: NIODeadline.now().uptimeNanoseconds) }

    private func finish(at now: UInt64) {
        if let (position, start) = current.take() { totals[position].handlingNanoseconds &+= now &- start }
    }

    private func position(of id: UInt8, in capability: Int) -> Int? {
        let position: Int = offsets[capability] + Int(id)
        return position < offsets[capability + 1] ? position : nil
    }
}
