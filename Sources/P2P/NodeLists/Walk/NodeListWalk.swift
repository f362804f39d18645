package import StarlingNodeRecord
package import StarlingSansIO

/// An incremental crawler of DNS node lists (EIP-1459). It makes a few lookups at a time, and only on demand.
///
/// It is a sans-I/O state machine: `lookups` returns the DNS queries to make, and `answered` takes their results. Lists
/// take equal turns, so a large one can't starve the others.
package struct NodeListWalk: Sendable {
    /// The result of a lookup.
    package enum Outcome: Sendable {
        /// A node record, with the URL of the configured list that contains it or links to it.
        case node(NodeRecord, of: NodeListURL)
        /// The list can't be read, and is retried after `again`. Repeats of the same error are reported as `nothing`.
        case failed(NodeListError, of: NodeListURL, again: Duration)
        /// Nothing to report: the lookup returned no node, and revealed no new failure of a list's root.
        case nothing
    }

    private struct Pending: Sendable {
        let list: Int
        /// Nil for the root.
        let item: ListState.Item?
        let deadline: Instant
    }

    /// The maximum number of lists, including those reached through links.
    private static let maxLists = 32
    /// The maximum number of links that are followed from a configured list.
    private static let maxDepth = 3
    /// The maximum number of pending lookups, and the burst of the rate limit.
    private static let burst = 10.0
    /// After this time without an answer a lookup counts as failed. The system's resolver gives up earlier.
    private static let timeout = Duration.seconds(30)
    /// The minimum time between two calls of `lookups` while there is something to look up.
    private static let pace = Duration.milliseconds(350)
    /// How often a root is looked up.
    private static let rootInterval = Duration.seconds(30 * 60)

    private var lists: [ListState]
    /// The sequence numbers of the last run.
    private let earlier: ListSequences
    private var turn = 0
    private var pending: [UInt64: Pending] = [:]
    private var lastNumber: UInt64 = 0
    private var rate: TokenBucket

    /// - Parameters:
    ///   - urls: the configured lists.
    ///   - sequences: the sequence numbers from an earlier walk. A root with a lower number is refused.
    ///   - lookupsPerSecond: by default 3, like go-ethereum.
    package init(
        _ urls: [NodeListURL], after sequences: ListSequences = ListSequences(), lookupsPerSecond: Double = 3,
        now: Instant
    ) {
        earlier = sequences
        lists = urls.prefix(Self.maxLists).map { ListState($0, sequence: sequences[$0], now: now) }
        rate = TokenBucket(burst: Self.burst, perSecond: lookupsPerSecond, now: now)
    }

    /// The URLs of all known lists, including those reached through links.
    package var urls: [NodeListURL] { lists.map(\.url) }

    /// The sequence numbers to keep for the next walk.
    package var sequences: ListSequences {
        ListSequences(of: lists.compactMap { list in list.sequence.map { (list.url, $0) } }, after: earlier)
    }

    /// Whether every entry of every list has been looked up, so nothing happens before the roots are due again.
    package func isComplete(now: Instant) -> Bool {
        pending.isEmpty && !lists.contains { $0.hasItems || $0.rootDue.map { $0 <= now } ?? false }
    }

    /// The sorted domain names of the entries that couldn't be read or queued since the roots were read. The nodes
    /// below these entries are unknown.
    package var missing: [String] {
        lists.flatMap { list in list.missing.map { "\($0.name.text).\(list.url.domain)" } }.sorted()
    }

    /// Queues the `missing` entries for another lookup. Returns false if there are none.
    package mutating func retryMissing() -> Bool {
        var isAnyMissing = false
        for index in lists.indices where lists[index].retryMissing() { isAnyMissing = true }
        return isAnyMissing
    }

    /// The time at which `lookups` is to be called next, while nodes are wanted.
    package func deadline(now: Instant) -> Instant? {
        let work = lists.compactMap { list in
            (list.hasItems ? now : list.rootDue).map { max($0, list.restsUntil, now + Self.pace) }
        }
        return (work + pending.values.map(\.deadline)).min()
    }

    /// Suspends lookups until `moment` for a configured list and the lists that it links to. Call it when no more of
    /// its nodes are needed.
    package mutating func rest(_ url: NodeListURL, until moment: Instant) {
        for index in lists.indices where lists[index].origin == url { lists[index].restsUntil = moment }
    }

    /// Returns the lookups to start now. Call it while more nodes are needed.
    package mutating func lookups(now: Instant, using random: inout NodeRandom) -> [TextLookup] {
        for (number, lookup) in pending.sorted(by: { $0.key < $1.key }) where lookup.deadline <= now {
            pending[number] = nil
            if let item = lookup.item { lists[lookup.list].miss(item) }
            giveUp(lookup, now: now)
        }
        var lookups: [TextLookup] = []
        var idle = 0
        while idle < lists.count, pending.count < Int(Self.burst) {
            turn = (turn + 1) % lists.count
            guard let item = next(of: turn, now: now, using: &random) else {
                idle += 1
                continue
            }
            guard rate.take(now: now) else {
                if let item { lists[turn].put(back: item) } else { lists[turn].rootDue = now }
                break
            }
            idle = 0
            lastNumber += 1
            pending[lastNumber] = Pending(list: turn, item: item, deadline: now + Self.timeout)
            let domain = lists[turn].url.domain
            lookups.append(TextLookup(number: lastNumber, name: item.map { "\($0.name.text).\(domain)" } ?? domain))
        }
        return lookups
    }

    // Returns a list's next lookup: `.some(nil)` for its root if that is due, otherwise an entry; nil if there is none.
    private mutating func next(
        of list: Int, now: Instant, using random: inout NodeRandom
    ) -> ListState.Item?? {
        guard lists[list].restsUntil <= now else { return nil }
        if let due = lists[list].rootDue, due <= now {
            lists[list].rootDue = nil
            return .some(nil)
        }
        return lists[list].next(using: &random).map { .some($0) }
    }

    /// Handles the answer to a lookup.
    ///
    /// - Parameter texts: the TXT records at the name, each with its strings joined; empty if there are none, nil if no name
    ///   server has answered.
    package mutating func answered(_ lookup: TextLookup, _ texts: [String]?, now: Instant) -> Outcome {
        guard let request = pending.removeValue(forKey: lookup.number) else { return .nothing }
        let url = lists[request.list].url
        guard let item = request.item else {
            do throws(NodeListError) {
                guard let texts else { throw .noAnswer(domain: url.domain) }
                try lists[request.list].update(NodeListRoot(of: url, in: texts), now: now)
                lists[request.list].failures = 0
                lists[request.list].rootDue = now + Self.rootInterval
                return .nothing
            } catch {
                let pause = giveUp(request, now: now)
                guard lists[request.list].failure != error else { return .nothing }
                lists[request.list].failure = error
                return .failed(error, of: url, again: pause)
            }
        }
        guard let text = texts?.first(where: item.name.matches), let entry = NodeListEntry(text) else {
            // The list has changed since its root was read, or the name server is faulty. The next root lookup shows
            // which.
            lists[request.list].miss(item)
            giveUp(request, isOutage: texts == nil, now: now)
            return .nothing
        }
        switch entry {
        case .branch(let names): lists[request.list].add(names, isLink: item.isLink, now: now)
        case .node(let record) where !item.isLink: return .node(record, of: lists[request.list].origin)
        case .link(let link) where item.isLink: follow(link, from: lists[request.list], now: now)
        case .node, .link, .other: break
        }
        return .nothing
    }

    private mutating func follow(_ link: NodeListURL, from list: ListState, now: Instant) {
        guard list.depth < Self.maxDepth, lists.count < Self.maxLists, !lists.contains(where: { $0.url == link }) else {
            return
        }
        lists.append(ListState(link, sequence: earlier[link], linkedFrom: list, now: now))
    }

    // Counts a failed lookup, and returns the backoff. The entry isn't retried directly: instead, the root is looked up
    // again after the backoff, if `isOutage` is true or at every fifth failure.
    @discardableResult
    private mutating func giveUp(_ request: Pending, isOutage: Bool = true, now: Instant) -> Duration {
        lists[request.list].failures += 1
        let failures = lists[request.list].failures
        let pause = min(.seconds(5 << min(failures, 6)), Self.rootInterval)
        if isOutage || failures % 5 == 0 { lists[request.list].rootDue = now + pause }
        return pause
    }
}
