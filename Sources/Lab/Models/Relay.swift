import StarlingSansIO

/// A policy for relaying blocks, as one node runs it.
///
/// Sans-IO: each method handles an event, and appends actions to the context. Blocks and peers are numbers: the
/// position in the workload, and the position in the node's list of peers.
protocol Relay: Sendable {
    associatedtype Message: RelayMessage

    init(_ seat: RelaySeat, random: inout NodeRandom)

    /// The node has produced a block.
    mutating func publish(_ block: Int, _ context: inout RelayContext<Message>)

    mutating func received(_ message: Message, from peer: Int, _ context: inout RelayContext<Message>)

    /// A block has arrived in an incomplete form. It needn't be requested, and `received` follows once it is complete.
    mutating func arriving(_ block: Int, from peer: Int, _ context: inout RelayContext<Message>)

    /// A block that was reported with `RelayContext.complete` has passed the checks that precede relaying.
    mutating func validated(_ block: Int, _ context: inout RelayContext<Message>)

    /// The block has been executed, and is part of the node's chain.
    mutating func executed(_ block: Int, _ context: inout RelayContext<Message>)

    /// When to call `deadlineReached` next; nil for never.
    var deadline: Instant? { mutating get }

    mutating func deadlineReached(_ context: inout RelayContext<Message>)
}

extension Relay {
    mutating func arriving(_ block: Int, from peer: Int, _ context: inout RelayContext<Message>) {}
}

/// A node's index, peers and parameters at its start.
struct RelaySeat: Sendable {
    let index: Int
    /// The form in which this policy sends blocks.
    let form: BlockForm
    let peers: [PeerGraph.Edge]
    let scenario: PropagationScenario
    let load: BlockLoad
    let now: Instant
}

/// The time and randomness for a `Relay` method, and the actions that it emits.
struct RelayContext<Message: RelayMessage> {
    enum Action {
        case send(Message, to: Int)
        /// The node now has all of a block.
        case complete(Int)
    }

    var now: Instant
    var random: NodeRandom
    private(set) var actions: [Action] = []

    mutating func send(_ message: Message, to peer: Int) { actions.append(.send(message, to: peer)) }

    mutating func send(_ message: Message, to peers: some Sequence<Int>) {
        for peer in peers { actions.append(.send(message, to: peer)) }
    }

    mutating func complete(_ block: Int) { actions.append(.complete(block)) }

    mutating func removeActions() { actions.removeAll(keepingCapacity: true) }
}

/// A message between two nodes. Only its size is modelled, not its content.
protocol RelayMessage: Sendable {
    /// Its size on a connection in bytes, with frames, without TCP and IP.
    func byteCount(_ load: BlockLoad) -> Int

    var kind: RelayMessageKind { get }

    /// Announces a block that the sender can serve.
    static func announcement(of block: Int) -> Self
}

/// A message of a policy that works with any form of blocks.
protocol SpreadMessage: RelayMessage {
    /// - Parameter blockBytes: the size of a block in the form in which it is sent.
    func byteCount(carrying blockBytes: Int) -> Int
}

extension SpreadMessage {
    func byteCount(_ load: BlockLoad) -> Int { byteCount(carrying: load.blockBytes) }
}

enum RelayMessageKind: Hashable, Sendable {
    /// A block, whole or compact.
    case block(Int)
    /// A part of a block: a header, or single transactions.
    case part
    case announcement
    case request
    /// The control messages of meshes.
    case control
}
