import StarlingSansIO

/// The state of a `NodeListWalk` for one list.
struct ListState: Sendable {
    /// An entry that is to be looked up.
    struct Item: Hashable, Sendable {
        let name: EntryName
        /// Whether the entry is in the link subtree. Nodes in that subtree are ignored, and so are links in the node
        /// subtree.
        let isLink: Bool
    }

    /// The maximum number of entries that wait to be looked up, so that a list can't exhaust the node's memory.
    private static let maxItems = 10_000

    let url: NodeListURL
    /// The configured list whose links led to this one; `url` if this list is itself configured.
    let origin: NodeListURL
    /// The number of links that were followed to reach the list; 0 for a configured list.
    let depth: Int
    /// The highest sequence number seen for the list, possibly in an earlier run.
    private(set) var sequence: UInt64?
    /// The time at which the root is to be looked up; nil while that lookup is pending.
    var rootDue: Instant?
    /// Nothing is looked up before this time.
    var restsUntil: Instant
    var failures = 0
    /// The error of the last root lookup; nil once the root has been read.
    var failure: NodeListError?
    private var items: [Item] = []
    /// The entries that couldn't be read since the root was read, and those that didn't fit into `items`.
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

    /// Applies a newly read root. While entries are still queued, those that were already seen aren't queued again;
    /// otherwise the walk of the tree starts over.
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

    /// Queues the missing entries again, up to `maxItems`. Returns false if none are missing.
    mutating func retryMissing() -> Bool {
        guard !missing.isEmpty else { return false }
        let again = missing.sorted { $0.name < $1.name }.prefix(Self.maxItems - items.count)
        items += again
        missing.subtract(again)
        return true
    }

    /// Queues an entry again whose lookup couldn't be started.
    mutating func put(back item: Item) { if items.count < Self.maxItems { items.append(item) } }

    /// Removes and returns the next entry to look up. Links come first, because they lead to more lists. The others
    /// come in random order, so that an attacker who knows the list can't predict which nodes this node dials.
    mutating func next(using random: inout NodeRandom) -> Item? {
        guard !items.isEmpty else { return nil }
        let index = items.firstIndex(where: \.isLink) ?? Int.random(in: items.indices, using: &random)
        items.swapAt(index, items.count - 1)
        return items.removeLast()
    }
}
