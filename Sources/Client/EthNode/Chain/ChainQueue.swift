import Chain
import Consensus
import DequeModule
import DevP2P
import Execution
import Primitives
import SansIO
import Storage
import Sync

/// The head of the chain, and the queue of changes. They run one at a time, because each builds on the previous one.
///
/// The node's own work comes first. Then come the checked blocks of peers (`BlockCheck`), round-robin by peer. If the state is behind
/// the head, it has every second turn.
struct ChainQueue: Sendable {
    indirect enum Work: Sendable {
        /// Blocks that the downloader has completed, with its id for them.
        case download(id: UInt64, [Block])
        /// The same for blocks whose bodies all peers have pruned.
        case headers(id: UInt64, [Header])
        /// Blocks of the trusted chain, which are in the store, and the trusted block itself.
        case trusted(TrustedStretch, top: BlockID?)
        /// Backfilled blocks, whose transactions are indexed.
        case closeGap(Range<UInt64>)
        /// A block that a peer has pushed, or that was fetched after an announcement. Its body was checked.
        case pushed(CheckedBlock)
        case request(ChainRequest, Requester)
        /// The state follows the chain, by a limited number of blocks.
        case state
        /// A state from peers takes the place of the present one.
        case openState(StateTask)
        /// A change that the user of a development chain has requested.
        case change(DevelopmentChange, ChangeReceiver)
    }

    typealias ChangeReceiver = ReplyTo<Result<DevelopmentResult, ExecutionError>?>

    /// The receiver of the response to a request of the consensus.
    enum Requester: Sendable {
        case driver
        /// A program outside the node's home loop.
        case user(ReplyTo<ChainResponse?>)
    }

    private static let maxRequests = 64

    private static let limits = TurnQueue<ConnectionID, CheckedBlock>.Limits(
        maxCount: 64, maxBytes: 64 << 20, shareCount: 16, shareBytes: 16 << 20)

    let store: ChainStore
    var tip: ChainTip
    var state: StateCatchUp
    /// Whether the last work was on the state.
    private var wasState = false
    var activity = ChainActivity()
    var badBlocks = BadBlocks()
    /// Whether the node is stopping. Then new requests of programs are refused.
    private(set) var isClosed = false
    private(set) var running: Work?
    /// The node's own work: at most one download, and requests of the consensus.
    private var own = Deque<Work>()
    private var pushed = TurnQueue<ConnectionID, CheckedBlock>(limits: Self.limits)
    private var delayed = DelayedBlocks()
    /// The hashes of peers' blocks that are queued, delayed or being imported.
    private var pending: Set<Hash32> = []

    init(_ store: ChainStore, head: ChainHead, finality: Finalities) {
        self.store = store
        tip = ChainTip(head: head, finality: finality)
        // If this can't be read, the first work on the state fails with the reason.
        state = StateCatchUp((try? store.stateHead())?.block, head: head)
    }

    var head: ChainHead { tip.head }

    /// Whether a block with a checked body waits for its import, or is being imported.
    func isPending(_ hash: Hash32) -> Bool { pending.contains(hash) }

    /// Appends blocks that the downloader has completed.
    mutating func enqueue(download id: UInt64, _ blocks: [Block]) { own.append(.download(id: id, blocks)) }

    mutating func enqueue(download id: UInt64, headers: [Header]) { own.append(.headers(id: id, headers)) }

    /// Appends the beginning of a download of the state, which no import may cross.
    mutating func enqueue(openState task: StateTask) { own.append(.openState(task)) }

    /// Appends blocks of the trusted chain.
    mutating func enqueue(trusted stretch: TrustedStretch, top: BlockID?) { own.append(.trusted(stretch, top: top)) }

    mutating func enqueue(closeGap numbers: Range<UInt64>) { own.append(.closeGap(numbers)) }

    /// Appends a change of a development chain.
    mutating func enqueue(_ change: DevelopmentChange, for receiver: ChangeReceiver) {
        own.append(.change(change, receiver))
    }

    /// - Returns: false if too many requests are pending.
    mutating func enqueue(_ request: ChainRequest, from requester: Requester) -> Bool {
        guard own.count < Self.maxRequests else { return false }
        own.append(.request(request, requester))
        return true
    }

    /// Called when the node stops. Removes the requests of programs.
    ///
    /// - Returns: the replies for those that wait for a response.
    mutating func close() -> [Reply] {
        isClosed = true
        var users: [Reply] = []
        own.removeAll { work in
            switch work {
            case .request(_, .user(let receiver)): users.append(receiver.reply(nil))
            case .change(_, let receiver): users.append(receiver.reply(nil))
            case .request, .download, .headers, .trusted, .pushed, .state, .openState, .closeGap: return false
            }
            return true
        }
        return users
    }

    /// - Returns: the blocks that were dropped because the queue is full. The downloader fetches them if they are
    ///   needed.
    mutating func enqueue(_ checked: CheckedBlock) -> [CheckedBlock] {
        let dropped = pushed.append(checked, bytes: checked.block.heldBytes, of: checked.source.peer.connection)
        pending.insert(checked.block.hash)
        for other in dropped { pending.remove(other.block.hash) }
        return dropped
    }

    /// The work to begin now; nil if some is running, or if there is none.
    ///
    /// - Parameter isPostponed: whether the state waits for what else comes.
    mutating func begin(isPostponed: Bool = false) -> Work? {
        guard running == nil else { return nil }
        let isStatesTurn =
            state.isDue && !isPostponed && !isClosed && (!wasState || own.isEmpty && pushed.isEmpty)
        running = isStatesTurn ? .state : own.popFirst() ?? pushed.popFirst().map(Work.pushed)
        if isStatesTurn { state.begin() }
        wasState = isStatesTurn
        return running
    }

    /// Called when the running work has ended.
    mutating func finish() -> Work? {
        defer { running = nil }
        if case .pushed(let checked)? = running { pending.remove(checked.block.hash) }
        return running
    }

    /// Keeps a block until it is due. Returns false if that is too far away, or if there is no room.
    mutating func delay(_ checked: CheckedBlock, until moment: Instant, now: Instant) -> Bool {
        guard delayed.insert(checked, until: moment, now: now) else { return false }
        pending.insert(checked.block.hash)
        return true
    }

    /// When the first delayed block is due, in Unix time.
    var deadline: Instant? { delayed.deadline }

    mutating func takeDue(_ now: Instant) -> [CheckedBlock] { delayed.takeDue(now) }
}
