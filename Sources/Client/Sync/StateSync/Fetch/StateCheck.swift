import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

/// Verifies a `snap` response, and collects the data to store and the work that remains.
struct StateCheck: Sendable {
    enum Verdict: Sendable {
        case valid
        /// The response is valid, but below `StateRequest.leastBytes`.
        case short
        /// The peer lacks the state, or all requested items. This isn't penalized, because peers keep only recent
        /// states. It includes a proof without entries, which go-ethereum sends if it imports a block while it reads the range.
        case absent
        /// The response contradicts the requested root.
        case invalid
    }

    let items: [UInt8]
    let request: StateRequest
    let chain: ChainStore
    /// The value of `StateProgress.since`. Until healing begins, it is the pivot of the download's first response.
    let since: BlockID

    var verdict = Verdict.valid
    /// The requested parts that weren't delivered, and further parts that the response has revealed.
    var missing: [MissingPart] = []
    /// Accounts to fetch again, with the slots that wait for them: the storage has changed since the account was fetched.
    var stale: [Hash32: [MissingSlots]] = [:]
    /// The trie nodes to request next: undelivered ones, and children that differ.
    var nodes: [TrieNodePosition] = []
    /// The differences from the local state, during healing.
    var changes = StateChanges()
    /// The numbers of items in the response.
    var counts = StateProgress()
    /// The expected sizes of the storage ranges that the response leaves open.
    var estimate: SlotEstimate = SlotEstimate()
    /// The data to store.
    var batch = WriteBatch()
    /// The size of the accounts and slots that the batch stages for bulk loading (`ChainStore.loadStagedState`).
    var stagedBytes = 0
    /// Whether the response covers only a part of the request.
    var isTruncated = false
    /// The size of the response's accounts, slots, bytecode and trie nodes, without the proof.
    var payloadBytes = 0

    init(_ items: [UInt8], _ request: StateRequest, since: BlockID, _ chain: ChainStore) {
        (self.items, self.request, self.since, self.chain) = (items, request, since, chain)
    }

    /// Whether the response is truncated far below the requested size. This isn't penalized, because the peer may have
    /// its own limit, but other peers are preferred.
    var isUndersized: Bool { isTruncated && payloadBytes < request.bytes / 16 }

    /// The share of the request that the response delivers.
    var share: Double { isTruncated ? min(1, Double(payloadBytes) / Double(request.bytes)) : 1 }

    /// Whether this is a download response for the first pivot (`since`). Only then are the trie nodes rebuilt from its
    /// proof kept. They are used if the whole download stays at that pivot.
    var isSinglePivot: Bool { request.pivot.block == since && !request.isHealing }

    /// Checks the response. Unless it is valid, nothing is collected.
    mutating func run() throws(StateError) {
        let whole = self
        do throws(ResponseError) {
            var reader = RLPReader(items)
            switch request.content {
            case .accounts(let range): try checkAccounts(range, &reader)
            case .account(let hash, let parts): try checkAccount(hash, parts, &reader)
            case .slots(let parts): try checkSlots(parts, &reader)
            case .codes(let hashes): try checkCodes(hashes, &reader)
            case .nodes(let nodes): try checkNodes(nodes, &reader)
            }
            guard verdict == .valid else { return }
            guard isTruncated, payloadBytes < request.leastBytes else { return counts.since = since }
            let bytes = payloadBytes
            self = whole
            verdict = .short
            isTruncated = true
            payloadBytes = bytes
        } catch {
            if case .failed(let error) = error { throw error }
            self = whole
            verdict = .invalid
        }
    }
}

/// The reason why a response can't be processed.
enum ResponseError: Error {
    /// The response is invalid.
    case invalid
    /// This node's own state can't be read.
    case failed(StateError)

    /// Runs `body`, and treats its errors as an invalid response.
    static func checking<Value>(_ body: () throws -> Value) throws(ResponseError) -> Value {
        do { return try body() } catch { throw .invalid }
    }

    /// Runs `body`, which reads the store.
    static func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ResponseError) -> Value {
        do throws(StorageError) { return try body() } catch { throw .failed(.storage(error)) }
    }
}
