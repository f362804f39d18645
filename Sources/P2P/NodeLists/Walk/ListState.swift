import SansIO

/// What a walk knows of one list.
struct ListState: Sendable {
    /// An entry that is to be looked up.
    struct Item: Hashable, Sendable {
        let name: EntryName
        /// Whether it is below the root's links. Nodes there are ignored, and so are links below the nodes.
        let isLink: Bool
    }

    /// The maximum number of entries that are known by name only. A list can't fill the memory with more.
    private static let maxItems = 10_000

    let url: NodeListURL
    /// The list that the operator has named and that led to this one; `url` if he has named this one.
    let origin: NodeListURL
    /// The number of links that led to it; 0 for a list that the operator has named.
    let depth: Int
    /// The highest sequence number that was seen of it, perhaps in an earlier run.
    private(set) var sequence: UInt64?
    /// The time at which the root is to be looked up; nil while that lookup is pending.
    var rootDue: Instant?
    /// Nothing is looked up before this time.
    var restsUntil: Instant
    var failures = 0
    /// The last failure of the root; nil once it was read.
    var failure: NodeListError?
    private var items: [Item] = []
    /// Entries that no name server had since the root was read, and those for which there was no room.
    private(set) var missing: Set<Item> = []
    private var seen = RecentSet<EntryName>(capacity: 2 * Self.maxItems)

    init(_ url: NodeListURL, sequence: UInt64?, now: Instant) {
        self.sequence = sequence
        (self.url, origin, depth) = (url, url, 0)
        (rootDue, restsUntil) = (now, now)
    }

    init(_ url: NodeListURL, sequence: UInt64?, linkedFrom list: ListState, now: Instant) {
        self.sequence = sequence
        (self.url, origin, depth) = (url, list.origin, list.depth + 1)
        (rootDue, restsUntil) = (now, list.restsUntil)
    }

    /// Whether there are entries to look up.
    var hasItems: Bool { !items.isEmpty }

    /// Takes a new root. What is below it and was seen already isn't looked up again, unless the list is `finished`.
    mutating func update(_ root: NodeListRoot, now: Instant) throws(NodeListError) {
        if let sequence, sequence > root.sequence {
            throw .olderRoot(domain: url.domain, sequence: root.sequence, known: sequence)
        }
        if items.isEmpty { seen = RecentSet(capacity: 2 * Self.maxItems) }
        missing = []
        sequence = root.sequence
        failure = nil
        add([root.links], isLink: true, now: now)
        add([root.nodes], isLink: false, now: now)
    }

    /// Adds entries that were named by a branch.
    mutating func add(_ names: [EntryName], isLink: Bool, now: Instant) {
        for name in names {
            let item = Item(name: name, isLink: isLink)
            guard items.count < Self.maxItems else {
                miss(item)
                continue
            }
            if seen.insert(name, now: now) { items.append(item) }
        }
    }

    /// Notes an entry that couldn't be read.
    mutating func miss(_ item: Item) { if missing.count < Self.maxItems { missing.insert(item) } }

    /// Puts back what is missing, as far as there is room. Returns false if nothing is.
    mutating func retryMissing() -> Bool {
        guard !missing.isEmpty else { return false }
        let again = missing.sorted { $0.name < $1.name }.prefix(Self.maxItems - items.count)
        items += again
        missing.subtract(again)
        return true
    }

    /// Puts back an entry whose lookup failed.
    mutating func put(back item: Item) { if items.count < Self.maxItems { items.append(item) } }

    /// The next entry: links first, because they lead to more lists; then a random one, so that nobody who knows the list
    /// knows whom this node dials.
    mutating func next(using random: inout NodeRandom) -> Item? {
        guard !items.isEmpty else { return nil }
        let index = items.firstIndex(where: \.isLink) ?? Int.random(in: items.indices, using: &random)
        items.swapAt(index, items.count - 1)
        return items.removeLast()
    }
}
