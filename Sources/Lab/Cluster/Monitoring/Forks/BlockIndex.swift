import Foundation

/// The parent links of the nodes' recent heads and their ancestors, on all branches.
///
/// Unlike a comparison of blocks by number, these links can't be invalidated by a reorg between two requests.
struct BlockIndex {
    struct Head {
        let node: String
        let hash: String
    }

    private struct Entry {
        let number: UInt64
        let parent: String
        let seen: Date
        /// Whether all ancestors down to `floor` are known.
        var isLinked: Bool = false
    }

    /// The number of heights that are kept.
    var depth: UInt64 = 16_384
    /// The lowest tracked height; nil before the first block.
    private(set) var floor: UInt64?
    private var entries: [String: Entry] = [:]
    private var hashes: [UInt64: [String]] = [:]

    /// The number of ancestors of the first block that are tracked, for a stored cluster that was stopped during a
    /// fork.
    private static let initialDepth: UInt64 = 64

    func isLinked(_ hash: String) -> Bool { entries[hash]?.isLinked ?? false }

    /// Links a head to the tracked blocks. If a header is missing for that, returns its hash.
    mutating func link(_ head: String, number: UInt64) -> String? {
        guard number >= floor ?? 0 else { return nil }
        var path: [String] = []
        var hash = head
        while !isLinked(hash) {
            guard let entry = entries[hash] else { return hash }
            guard entry.number == number - UInt64(path.count) else { return nil }
            path.append(hash)
            if entry.number == floor { break }
            hash = entry.parent
        }
        for hash in path { entries[hash]?.isLinked = true }
        return nil
    }

    mutating func insert(_ hash: String, number: UInt64, parent: String, at now: Date) {
        let old = floor ?? number - min(number, Self.initialDepth)
        guard number >= old, entries[hash] == nil else { return }
        let new = max(old, number - min(number, depth))
        for height in old..<min(new, old + depth + 1) {
            for hash in hashes.removeValue(forKey: height) ?? [] { entries[hash] = nil }
        }
        floor = new
        entries[hash] = Entry(number: number, parent: parent, seen: now)
        hashes[number, default: []].append(hash)
    }

    /// The hashes of all known blocks at a height.
    func blocks(at number: UInt64) -> [String] { hashes[number] ?? [] }

    /// Returns the fork between the linked heads, or nil if they are on one chain.
    ///
    /// - Parameter settled: a branch that was first seen after this time is ignored as a race between two proposers.
    func fork(between heads: [Head], settled: Date) -> ForkTree? {
        var waiting = heads.enumerated().filter { isLinked($1.hash) }
            .map { (place: $0, hash: $1.hash, number: entries[$1.hash]?.number ?? 0) }.sorted { $0.number < $1.number }
        guard var number = waiting.last?.number, let floor else { return nil }
        // The loop descends from the highest head. `children` has the runs that begin just above `number`, by parent
        // hash.
        var children: [String: [Run]] = [:]
        while true {
            var level: [String: Run] = [:]
            for (hash, runs) in children { level[hash] = Run(number, hash, children: runs) }
            while let head = waiting.last, head.number == number {
                level[head.hash, default: Run(number, head.hash, children: [])].places.append(head.place)
                waiting.removeLast()
            }
            if level.count == 1, waiting.isEmpty { return level.values.first?.fork(heads) }
            children = [:]
            for (hash, var run) in level {
                guard let entry = entries[hash] else { continue }
                run.isSettled = entry.seen <= settled
                children[entry.parent, default: []].append(run)
            }
            guard number > floor else {
                let ancestor = children.count == 1 && floor > 0 ? children.keys.first : nil
                return Run(max(1, floor) - 1, ancestor, children: children.values.flatMap(\.self)).fork(heads)
            }
            number -= 1
        }
    }
}

/// A run of blocks in a `ForkTree` under construction. `places` are indices into the list of heads.
private struct Run {
    var number: UInt64
    var hash: String?
    var places: [Int] = []
    var branches: [Run] = []
    /// Whether its first block is old enough for it to count as a branch.
    var isSettled: Bool = true

    private var allPlaces: [Int] { places + branches.flatMap(\.allPlaces) }

    /// The run that contains a block, given the runs that begin at the block's children.
    init(_ number: UInt64, _ hash: String?, children: [Run]) {
        self.number = number
        self.hash = hash
        let ordered = children.sorted { $0.allPlaces.min() ?? 0 < $1.allPlaces.min() ?? 0 }
        let settled = ordered.filter(\.isSettled)
        if settled.count > 1 {
            branches = settled
            places = ordered.filter { !$0.isSettled }.flatMap(\.allPlaces)
        } else if let main = settled.first ?? ordered.max(by: { $0.number < $1.number }) {
            self = main
            places += ordered.filter { $0.hash != main.hash }.flatMap(\.allPlaces)
        }
    }

    func fork(_ heads: [BlockIndex.Head]) -> ForkTree? { branches.isEmpty ? nil : tree(heads) }

    private func tree(_ heads: [BlockIndex.Head]) -> ForkTree {
        ForkTree(
            number: number, hash: hash, nodes: places.sorted().map { heads[$0].node },
            branches: branches.map { $0.tree(heads) })
    }
}
