import Chain
import KeyValue
import Primitives
import RLP
import Storage

/// A response to a request for a part of the state: checks it, and says what it has brought and what is still missing.
struct StateCheck: Sendable {
    enum Verdict: Sendable {
        case valid
        /// The peer doesn't have the state, or none of what was asked. That is no offence: states are kept for some time only.
        /// It includes a proof without entries, which go-ethereum sends if it imports a block while it reads the range.
        case absent
        /// The root that was asked for proves it wrong.
        case invalid
    }

    let items: [UInt8]
    let request: StateRequest
    let chain: ChainStore
    /// The block from whose state the first response was taken.
    let since: BlockID

    var verdict = Verdict.valid
    /// What is missing of the parts that were asked for, and what the response has shown to be missing beside.
    var missing: [MissingPart] = []
    /// Accounts to fetch again, with the slots that wait for them: the storage has changed since the account was fetched.
    var stale: [Hash32: [MissingSlots]] = [:]
    /// Nodes below those that were asked for.
    var nodes: [TrieNodePosition] = []
    /// What differs from the state that is here, if the tries are here too.
    var changes = StateChanges()
    /// What the response has brought.
    var counts = StateProgress()
    /// The expected sizes of the storage ranges that the response leaves open.
    var estimate: SlotEstimate = SlotEstimate()
    /// What to store.
    var batch = WriteBatch()
    /// The bytes of accounts and slots in it that wait for others (`ChainStore.loadStagedState`).
    var stagedBytes = 0
    /// Whether the response ends before what was asked for does.
    var isCut = false
    /// The bytes of accounts, slots, codes and nodes in it, without the proof.
    var gain = 0

    init(_ items: [UInt8], _ request: StateRequest, since: BlockID, _ chain: ChainStore) {
        (self.items, self.request, self.since, self.chain) = (items, request, since, chain)
    }

    /// Whether the response has brought next to nothing, although there was more, and it was asked for. That is no offence: the peer
    /// may have a limit of its own. But others have more to give.
    var isScant: Bool { isCut && gain < request.bytes / 16 }

    /// Whether all that is here is of one state, so that the nodes that come with it are those of its tries.
    var isOfOneState: Bool { request.pivot.block == since && !request.isRepair }

    /// Checks the response. What was asked for and isn't here is in `missing`, also after an invalid one.
    mutating func run() throws(StateError) {
        let whole = self
        do throws(ResponseError) {
            var reader = RLPReader(items)
            switch request.content {
            case .accounts(let range): try takeAccounts(range, &reader)
            case .account(let hash, let parts): try takeAccount(hash, parts, &reader)
            case .slots(let parts): try takeSlots(parts, &reader)
            case .codes(let hashes): try takeCodes(hashes, &reader)
            case .nodes(let nodes): try takeNodes(nodes, &reader)
            }
            if verdict == .valid { counts.since = since }
        } catch {
            if case .failed(let error) = error { throw error }
            self = whole
            verdict = .invalid
            giveBack()
        }
    }

    /// Nothing of what was asked for is here.
    mutating func giveBack() {
        switch request.content {
        case .accounts(let range): missing = [.accounts(range)]
        case .account(let hash, let parts): stale = [hash: parts]
        case .slots(let parts): missing = parts.map { .slots($0) }
        case .codes(let hashes): missing = hashes.map { .code($0) }
        case .nodes(let nodes): self.nodes = nodes
        }
    }
}

/// Why a response can't be taken.
enum ResponseError: Error {
    /// The response is wrong.
    case invalid
    /// This node's own state can't be read.
    case failed(StateError)

    /// Runs `body`, whose errors show that the response is wrong.
    static func checking<Value>(_ body: () throws -> Value) throws(ResponseError) -> Value {
        do { return try body() } catch { throw .invalid }
    }

    /// Runs `body`, which reads the store.
    static func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ResponseError) -> Value {
        do throws(StorageError) { return try body() } catch { throw .failed(.storage(error)) }
    }
}
