import DequeModule
import StarlingPrimitives
import StarlingStorage

/// The work queue of a state download: the parts that are missing and not in flight.
struct StateParts: Sendable {
    /// The maximum numbers of items per request. go-ethereum reads at most 1,024 of any kind. 84 equals its own
    /// `maxCodeRequestCount`: four times the number of 24 KiB contracts that fit into a response of 512 KiB.
    private static let maxCodes = 84
    private static let maxNodes = 512
    private static let maxStorages = 512

    private(set) var accounts: [HashRange] = []
    /// Whole storage tries, oldest first.
    private(set) var storages: Deque<MissingSlots> = []
    /// Ranges of large storage tries, in key order. A huge contract is thus downloaded from its first slot to its last, which
    /// keeps this queue short, and keeps the files of successive bulk loads from overlapping.
    private(set) var slotRanges: Deque<MissingSlots> = []
    private(set) var codes: [Hash32] = []
    /// Deduplicates `codes`, because accounts may share bytecode.
    private var codeSet: Set<Hash32> = []
    /// Accounts to fetch again, with the slots that wait for them.
    private(set) var stale: [Hash32: [MissingSlots]] = [:]
    /// The keys of `stale`, oldest first.
    private var staleOrder: Deque<Hash32> = []
    /// The trie nodes to request. They are requested by path, so they are valid for one state only.
    private(set) var nodes: [TrieNodePosition] = []
    /// The root of that state; nil while no tries are compared.
    private var comparedRoot: Hash32?
    /// Whether the tries must be computed after the download.
    private(set) var lacksTries = false

    /// Whether nothing is to be fetched.
    var isEmpty: Bool {
        accounts.isEmpty && slotCount == 0 && codes.isEmpty && stale.isEmpty && nodes.isEmpty
    }

    /// The number of queued storage tries and ranges.
    var slotCount: Int { storages.count + slotRanges.count }

    var isComparingTries: Bool { comparedRoot != nil }

    func isComparingTries(of pivot: StatePivot) -> Bool { pivot.root == comparedRoot }

    mutating func add(_ parts: [MissingPart]) {
        var ranges: [MissingSlots] = []
        for part in parts {
            switch part {
            case .accounts(let range): accounts.append(range)
            case .slots(let part) where part.range == .all: storages.append(part)
            case .slots(let part): ranges.append(part)
            case .code(let hash): add(code: hash)
            case .changes: lacksTries = true
            }
        }
        add(ranges: ranges)
    }

    /// Starts comparing the tries of a pivot at the root; nil to stop.
    mutating func compareTries(of pivot: StatePivot?) {
        comparedRoot = pivot?.root
        nodes = pivot.map { [TrieNodePosition(account: nil, nibbles: [], hash: $0.root)] } ?? []
    }

    /// Queues trie nodes, unless they belong to a state other than the one being compared.
    mutating func add(_ positions: [TrieNodePosition], of pivot: StatePivot) {
        if isComparingTries(of: pivot) { nodes += positions }
    }

    private mutating func add(code hash: Hash32) {
        if codeSet.insert(hash).inserted { codes.append(hash) }
    }

    /// Inserts each run of neighbours at once, because a reorg can add thousands of single slots of one account.
    private mutating func add(ranges parts: [MissingSlots]) {
        func isBefore(_ first: MissingSlots, _ second: MissingSlots) -> Bool {
            (first.account, first.range.first) < (second.account, second.range.first)
        }
        var rest = parts.sorted(by: isBefore)[...]
        while let first = rest.first {
            var (low, high) = (0, slotRanges.count)
            while low < high {
                let middle: Int = (low + high) / 2
                if isBefore(slotRanges[middle], first) { low = middle + 1 } else { high = middle }
            }
            let run = rest.prefix { low == slotRanges.count || !isBefore(slotRanges[low], $0) }
            slotRanges.insert(contentsOf: run, at: low)
            rest = rest.dropFirst(run.count)
        }
    }

    /// Queues accounts to fetch again, with the slots that wait for them.
    mutating func add(stale accounts: [Hash32: [MissingSlots]]) {
        for (account, slots) in accounts.sorted(by: { $0.key < $1.key }) {
            if stale[account] == nil { staleOrder.append(account) }
            stale[account, default: []] += slots
        }
    }

    /// Removes and returns the content of the next request. Work that blocks other work comes first.
    mutating func take(bytes: Int, withNodes: Bool) -> StateRequest.Content? {
        if let (account, slots) = takeStale() { return .account(account, slots) }
        if let codes = takeCodes() { return .codes(codes) }
        if withNodes, let nodes = takeNodes() { return .nodes(nodes) }
        if let slots = takeSlots(bytes: bytes) { return .slots(slots) }
        return takeAccounts().map { .accounts($0) }
    }

    mutating func takeStale() -> (account: Hash32, slots: [MissingSlots])? {
        guard let account = staleOrder.popFirst() else { return nil }
        return (account, stale.removeValue(forKey: account) ?? [])
    }

    /// If the next range belongs to a large storage trie with an outdated root, all its parts wait for one request for
    /// the account.
    ///
    /// Otherwise each part would cost a discarded response after each move of the pivot.
    mutating func refreshLargeStorage(to state: Hash32) {
        guard let first = slotRanges.first, first.state != state else { return }
        let ranges: [MissingSlots] = Array(slotRanges.prefix { $0.account == first.account })
        slotRanges.replaceSubrange(0..<ranges.count, with: ranges.filter { $0.state == state })
        add(stale: [first.account: ranges.filter { $0.state != state }])
    }

    mutating func takeAccounts() -> HashRange? { accounts.popLast() }

    /// Removes and returns several whole storage tries, or one range of a large one.
    mutating func takeSlots(bytes: Int) -> [MissingSlots]? {
        guard !storages.isEmpty else { return slotRanges.popFirst().map { [$0] } }
        // Most storage tries are small.
        let count: Int = min(storages.count, Self.maxStorages, max(1, bytes >> 10))
        defer { storages.removeFirst(count) }
        return Array(storages.prefix(count))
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
