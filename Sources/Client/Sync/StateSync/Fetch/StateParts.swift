import DequeModule
import Primitives
import Storage

/// The work queue of a state download: the parts that are missing and not in flight.
struct StateParts: Sendable {
    /// The maximum numbers of items per request. go-ethereum reads at most 1,024 of any kind.
    private static let maxCodes = 84
    private static let maxNodes = 512
    private static let maxStorages = 512

    private(set) var accounts: [HashRange] = []
    private(set) var slots = Deque<MissingSlots>()
    private(set) var codes: [Hash32] = []
    /// Deduplicates `codes`, because accounts may share bytecode.
    private var codeSet: Set<Hash32> = []
    /// Accounts to fetch again, with the slots that wait for them.
    var stale: [Hash32: [MissingSlots]] = [:]
    /// The trie nodes to request. They are requested by path, so they are valid for one state only.
    private(set) var nodes: [TrieNodePosition] = []
    /// The root of that state; nil while no tries are compared.
    private var comparedRoot: Hash32?
    /// Whether the tries must be computed after the download.
    private(set) var lacksTries = false

    /// Whether nothing is to be fetched.
    var isEmpty: Bool {
        accounts.isEmpty && slots.isEmpty && codes.isEmpty && stale.isEmpty && nodes.isEmpty
    }

    mutating func add(_ parts: [MissingPart]) {
        for part in parts {
            switch part {
            case .accounts(let range): accounts.append(range)
            case .slots(let part): slots.append(part)
            case .code(let hash): add(code: hash)
            case .changes: lacksTries = true
            }
        }
    }

    /// Requeues the work of a failed request.
    mutating func requeue(_ request: StateRequest) {
        switch request.content {
        case .accounts(let range): accounts.append(range)
        case .slots(let parts): slots.prepend(contentsOf: parts)
        case .codes(let hashes): for hash in hashes { add(code: hash) }
        case .account(let hash, let parts): stale[hash, default: []] += parts
        case .nodes(let positions): add(positions, of: request.pivot)
        }
    }

    /// Starts comparing the tries of a pivot at the root; nil to stop.
    mutating func compareTries(of pivot: StatePivot?) {
        comparedRoot = pivot?.root
        nodes = pivot.map { [TrieNodePosition(account: nil, nibbles: [], hash: $0.root)] } ?? []
    }

    /// Queues trie nodes, unless they belong to a state other than the one being compared.
    mutating func add(_ positions: [TrieNodePosition], of pivot: StatePivot) {
        if pivot.root == comparedRoot { nodes += positions }
    }

    private mutating func add(code hash: Hash32) {
        if codeSet.insert(hash).inserted { codes.append(hash) }
    }

    mutating func takeStale() -> (account: Hash32, slots: [MissingSlots])? {
        guard let account = stale.keys.min() else { return nil }
        return (account, stale.removeValue(forKey: account) ?? [])
    }

    /// If the next slots are part of a large storage trie with an outdated root, all its parts wait for one request for
    /// the account.
    ///
    /// Otherwise each part would cost a discarded response after each move of the pivot.
    mutating func refreshLargeStorage(to state: Hash32) {
        guard let first = slots.first, first.range != .all, first.state != state else { return }
        func isOutdated(_ part: MissingSlots) -> Bool { part.account == first.account && part.state != state }
        stale[first.account, default: []] += slots.filter(isOutdated)
        slots.removeAll(where: isOutdated)
    }

    mutating func takeAccounts() -> HashRange? { accounts.popLast() }

    /// Removes and returns several whole storage tries, or one range of a large one.
    mutating func takeSlots(bytes: Int) -> [MissingSlots]? {
        guard let first = slots.popFirst() else { return nil }
        var taken = [first]
        // Most storage tries are small.
        let most = min(Self.maxStorages, max(1, bytes >> 10))
        while first.range == .all, taken.count < most, let next = slots.first, next.range == .all {
            taken.append(next)
            slots.removeFirst()
        }
        return taken
    }

    mutating func takeCodes() -> [Hash32]? {
        guard let taken = Self.take(Self.maxCodes, of: &codes) else { return nil }
        codeSet.subtract(taken)
        return taken
    }

    mutating func takeNodes() -> [TrieNodePosition]? { Self.take(Self.maxNodes, of: &nodes) }

    /// Takes the newest items first. The walk is then depth-first, which keeps the queue short.
    private static func take<Item>(_ count: Int, of items: inout [Item]) -> [Item]? {
        guard !items.isEmpty else { return nil }
        defer { items.removeLast(min(count, items.count)) }
        return Array(items.suffix(count))
    }
}
