import DequeModule
import Primitives
import Storage

/// The parts of the state that are missing and not asked for at present.
struct StateParts: Sendable {
    /// The numbers of items in one request. go-ethereum reads no more than 1,024 of any.
    private static let maxCodes = 84
    private static let maxNodes = 512
    private static let maxStorages = 512

    private(set) var accounts: [HashRange] = []
    private(set) var slots = Deque<MissingSlots>()
    private(set) var codes: [Hash32] = []
    /// The same: several accounts may have one code.
    private var codeSet: Set<Hash32> = []
    /// Accounts to fetch again, with the slots that wait for them.
    var stale: [Hash32: [MissingSlots]] = [:]
    /// Nodes of one state's tries. They are asked for by their places, so in another state they would be other nodes.
    private(set) var nodes: [TrieNodePosition] = []
    /// The root of that state; nil while no tries are compared.
    private var comparedRoot: Hash32?
    /// Whether the tries must be computed when all else is here.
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

    /// Takes back what a request didn't get.
    mutating func giveBack(_ request: StateRequest) {
        switch request.content {
        case .accounts(let range): accounts.append(range)
        case .slots(let parts): slots.prepend(contentsOf: parts)
        case .codes(let hashes): for hash in hashes { add(code: hash) }
        case .account(let hash, let parts): stale[hash, default: []] += parts
        case .nodes(let positions): add(positions, of: request.pivot)
        }
    }

    /// Begins to compare the tries of a state, at the root; nil to compare none.
    mutating func compareTries(of pivot: StatePivot?) {
        comparedRoot = pivot?.root
        nodes = pivot.map { [TrieNodePosition(account: nil, nibbles: [], hash: $0.root)] } ?? []
    }

    /// Adds nodes of a state's tries. Those of another state than the one that is compared are dropped.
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

    /// If the next slots are part of a large storage with an outdated root, all its parts wait for one request for the account.
    ///
    /// Otherwise each part would cost a discarded response after each move of the pivot.
    mutating func refreshLargeStorage(to state: Hash32) {
        guard let first = slots.first, first.range != .all, first.state != state else { return }
        func isOutdated(_ part: MissingSlots) -> Bool { part.account == first.account && part.state != state }
        stale[first.account, default: []] += slots.filter(isOutdated)
        slots.removeAll(where: isOutdated)
    }

    mutating func takeAccounts() -> HashRange? { accounts.popLast() }

    /// Whole storages, or one part of a large one.
    mutating func takeSlots(bytes: Int) -> [MissingSlots]? {
        guard let first = slots.popFirst() else { return nil }
        var taken = [first]
        // Most storages are small.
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

    /// The newest first: so whole branches are done one after the other, and few nodes wait.
    private static func take<Item>(_ count: Int, of items: inout [Item]) -> [Item]? {
        guard !items.isEmpty else { return nil }
        defer { items.removeLast(min(count, items.count)) }
        return Array(items.suffix(count))
    }
}
