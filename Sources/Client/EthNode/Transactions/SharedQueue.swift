import StarlingSansIO

/// The limits of a `SharedQueue`.
struct ShareLimits: Sendable {
    /// The limits of one party's share.
    let count: Int
    let bytes: Int
    /// The limits of the whole queue. Once they are reached, a party may add elements only up to the total divided by
    /// the number of parties.
    let totalCount: Int
    let totalBytes: Int
}

/// A queue with a share for each party. The parties are served round-robin, one element at a time.
///
/// Even if many parties fill their shares, another one can still add its equal part, and waits for at most one
/// element of each other party.
///
/// - Complexity: amortized O(1) for each call.
struct SharedQueue<Party: Hashable & Sendable, Element: Sendable>: Sendable {
    private let limits: ShareLimits
    private var shares: [Party: BoundedQueue<Element>] = [:]
    /// The parties with elements, in the order in which they are served.
    private var turns = BoundedQueue<Party>(maxCount: .max)
    private(set) var count = 0
    private(set) var bytes = 0

    init(_ limits: ShareLimits) { self.limits = limits }

    var isEmpty: Bool { count == 0 }

    func hasElements(of party: Party) -> Bool { shares[party] != nil }

    func count(of party: Party) -> Int { shares[party]?.count ?? 0 }

    /// Appends an element. Returns false, and changes nothing, if it would exceed a limit.
    mutating func append(_ element: Element, bytes size: Int, of party: Party) -> Bool {
        var share = shares[party] ?? BoundedQueue(maxCount: limits.count, maxBytes: limits.bytes)
        let parties = max(1, shares.count + (share.isEmpty ? 1 : 0))
        guard count < limits.totalCount || share.count < limits.totalCount / parties,
            bytes + size <= limits.totalBytes || share.bytes + size <= limits.totalBytes / parties
        else { return false }
        let isNew = share.isEmpty
        shares[party] = nil
        let isAppended = share.append(element, bytes: size)
        if !share.isEmpty { shares[party] = share }
        guard isAppended else { return false }
        if isNew { _ = turns.append(party) }
        count += 1
        bytes += size
        return true
    }

    /// Removes and returns the first element of the party whose turn it is.
    mutating func popFirst() -> Element? {
        while let party = turns.popFirst() {
            // A party has a turn but no share if `removeAll` has removed its elements.
            guard var share = shares.removeValue(forKey: party) else { continue }
            let before = share.bytes
            let element = share.popFirst()
            count -= 1
            bytes -= before - share.bytes
            if !share.isEmpty {
                shares[party] = share
                _ = turns.append(party)
            }
            return element
        }
        return nil
    }

    /// Removes and returns all elements of a party, which must not add more.
    mutating func removeAll(of party: Party) -> [Element] {
        guard var share = shares.removeValue(forKey: party) else { return [] }
        count -= share.count
        bytes -= share.bytes
        var elements: [Element] = []
        while let element = share.popFirst() { elements.append(element) }
        return elements
    }
}
