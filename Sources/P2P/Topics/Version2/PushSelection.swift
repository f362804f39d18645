import StarlingDevP2P
import StarlingSansIO

/// Chooses the neighbours that push relayed messages to this node, while the others only announce them.
///
/// As in Plumtree (Leitão, Pereira and Rodrigues, "Epidemic broadcast trees", 2007), a neighbour is added when a message had to be
/// requested from it, and removed when it only sends duplicates.
struct PushSelection: Sendable {
    private struct Pusher: Sendable {
        let neighbour: Neighbour
        var lastDelivery: Instant
        /// The cost of the duplicates that it has pushed since `lastDelivery`.
        var duplicateCost: Int = 0
    }

    /// Above this size, duplicates cost more than the round trip of a request.
    static let smallBytes: Int = 16 << 10
    private static let maxPushers: Int = 6
    /// The cost of duplicates above which a pusher is removed: about a hundred votes, or four messages of the largest
    /// pushed size.
    private static let maxDuplicateCost: Int = 64 << 10
    /// A pusher that has delivered a message this recently isn't replaced.
    private static let tenure: Duration = .seconds(1)

    private var pushers: [Pusher] = []

    /// Whether another neighbour may push a message that this one has announced.
    func mayPush(bytes: Int, announcedBy connection: ConnectionID) -> Bool {
        bytes <= Self.smallBytes && !pushers.isEmpty && index(of: connection) == nil
    }

    /// Makes a neighbour a pusher if there is room.
    mutating func add(_ neighbour: Neighbour, _ context: inout RouterContext) {
        guard pushers.count < Self.maxPushers else { return }
        pushers.append(Pusher(neighbour: neighbour, lastDelivery: context.now))
        context.send(.push(maxBytes: Self.smallBytes), to: neighbour)
    }

    mutating func remove(_ connection: ConnectionID) { pushers.removeAll { $0.neighbour.connection == connection } }

    /// Records that a neighbour was the first to deliver an accepted message.
    mutating func delivered(bytes: Int, by neighbour: Neighbour, wasRequested: Bool, _ context: inout RouterContext) {
        if let index = index(of: neighbour.connection) {
            pushers[index] = Pusher(neighbour: neighbour, lastDelivery: context.now)
            return
        }
        guard wasRequested, bytes <= Self.smallBytes else { return }
        if pushers.count == Self.maxPushers,
            let idlest = pushers.indices.min(by: { pushers[$0].lastDelivery < pushers[$1].lastDelivery }),
            context.now - pushers[idlest].lastDelivery > Self.tenure
        {
            dismiss(idlest, &context)
        }
        add(neighbour, &context)
    }

    mutating func duplicated(bytes: Int, by connection: ConnectionID, _ context: inout RouterContext) {
        guard let index = index(of: connection) else { return }
        pushers[index].duplicateCost += FlowLimits.cost(bytes)
        if pushers[index].duplicateCost > Self.maxDuplicateCost { dismiss(index, &context) }
    }

    private func index(of connection: ConnectionID) -> Int? {
        pushers.firstIndex { $0.neighbour.connection == connection }
    }

    private mutating func dismiss(_ index: Int, _ context: inout RouterContext) {
        context.send(.push(maxBytes: 0), to: pushers.remove(at: index).neighbour)
    }
}
