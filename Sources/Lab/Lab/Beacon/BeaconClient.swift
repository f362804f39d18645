import StarlingBlocks
import StarlingEthNode
import StarlingPrimitives
import StarlingSansIO

/// The simulated consensus client of one node. It syncs the execution client to its own head, one call at a time.
struct BeaconClient<Body: Sendable>: Sendable {
    typealias Block = BeaconBlock<Body>

    /// The purpose of a call.
    enum Operation: Sendable, CustomStringConvertible {
        case readHead
        case deliver(Block, Body)
        case choose(Block, PayloadAttributes?)
        case fetch(Prepared)
        /// Imports the node's own block, which is published if it is valid.
        case verify(Block, Body)

        var request: BeaconRequest<Body> {
            switch self {
            case .readHead: .readHead
            case .deliver(_, let body), .verify(_, let body): .newPayload(body)
            case .choose(let block, let attributes):
                .forkchoiceUpdated(block.forkchoice, attributes, timestamp: attributes?.timestamp ?? block.timestamp)
            case .fetch(let prepared):
                .getPayload(id: prepared.id, parent: prepared.parent.id.hash, prepared.attributes)
            }
        }

        var description: String {
            switch self {
            case .readHead: "eth_getBlockByNumber"
            case .deliver(let block, _), .verify(let block, _): "engine_newPayload of block \(block.id.number)"
            case .choose(let block, _): "engine_forkchoiceUpdated to block \(block.id.number)"
            case .fetch(let prepared): "engine_getPayload for block \(prepared.parent.id.number + 1)"
            }
        }
    }

    /// A payload that the execution client is building.
    struct Prepared: Sendable {
        let id: String
        let parent: Block
        let attributes: PayloadAttributes
    }

    /// The client's knowledge of its execution client. It is discarded after a restart or an error.
    struct Session: Sendable {
        /// The last block sent to the execution client, or its head on connecting; nil if it must sync from its peers.
        var delivered: Block?
        /// The head of the last fork choice update; nil if another is due.
        var chosen: Hash32?
        /// The number of its safe block.
        var safe: UInt64
        /// The last head that it has executed. An optimistic node doesn't vote for later blocks.
        var validated: Block?
        var prepared: Prepared?
        /// The next operations, in reverse order.
        var queue: [Operation] = []
    }

    /// The number of payloads between two fork choice updates while catching up.
    static var batchSize: Int { 32 }
    private static var maxArrivals: Int { 64 }

    private(set) var head: Block?
    private var arrivals: [(block: Block, at: Instant)] = []
    var session: Session?
    var call: (id: Int, operation: Operation)?
    var retryAt: Instant?
    /// The slot in which this client is due to propose, if any.
    var duty: UInt64?
    /// The last error that was logged, so that retries don't repeat it.
    var lastError: BeaconEvent?

    var deadline: Instant? { .earliest(retryAt, arrivals.map(\.at).min()) }

    /// Schedules the arrival of a block over gossip.
    mutating func expect(_ block: Block, at moment: Instant) {
        guard block.isBetter(than: head),
            !arrivals.contains(where: { $0.at <= moment && !block.isBetter(than: $0.block) })
        else { return }
        arrivals.removeAll { $0.at >= moment && !$0.block.isBetter(than: block) }
        if arrivals.count < Self.maxArrivals { arrivals.append((block, moment)) }
    }

    mutating func adopt(_ block: Block) { if block.isBetter(than: head) { head = block } }

    mutating func advance(to now: Instant) {
        for arrival in arrivals where arrival.at <= now { adopt(arrival.block) }
        arrivals.removeAll { $0.at <= now }
        if let moment = retryAt, moment <= now { retryAt = nil }
    }

    /// Returns the next operation that moves the execution client to the head; nil if it is there.
    mutating func nextOperation(_ tree: BeaconTree<Body>) -> Operation? {
        guard var session else { return .readHead }
        defer { self.session = session }
        guard session.queue.isEmpty else { return session.queue.popLast() }
        guard let head, session.chosen != head.id.hash else { return nil }
        // Without a common ancestor, this is a checkpoint sync: the execution client downloads the finalized blocks.
        let missing: [Block] =
            session.delivered.flatMap { tree.path(from: $0, to: head) }
            ?? tree.chain(of: head).prefix { $0.id.number > head.checkpoints.finalized.number }
        let batch = missing.suffix(Self.batchSize)
        let last = batch.first ?? head
        if last.id == head.id || last.checkpoints.safe.number >= session.safe { session.queue = [.choose(last, nil)] }
        session.queue += batch.compactMap { block in block.payload.map { .deliver(block, $0.body) } }
        session.delivered = last
        return session.queue.popLast()
    }
}
