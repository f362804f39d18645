import StarlingBlocks
import StarlingPrimitives

/// Finds the common ancestor of a peer's chain and the local one.
///
/// The first request covers the last headers of the local chain and reaches beyond them. So in the common case its
/// response ends the search and begins the download. Otherwise each request compares evenly spaced headers between the
/// highest block known to be common and the lowest known to differ: with 128 points, three requests cover two million
/// blocks.
///
/// The peer may lie. The search still ends at a block of the local chain, and the peer's next headers won't follow from
/// it.
struct AncestorSearch: Sendable {
    /// A request for `limit` canonical headers from `start` on, `step` numbers apart.
    struct Probe: Hashable, Sendable {
        var start: UInt64
        var step: UInt64
        var limit: Int
    }

    enum Step: Hashable, Sendable {
        case ask(Probe)
        /// The common ancestor, and the headers that follow it.
        case found(BlockID, followers: [Header])
    }

    private let limits: DownloadLimits
    /// The highest block known to be common.
    private var low: BlockID
    /// The lowest number known to differ.
    private var high: UInt64
    private(set) var probe: Probe
    /// The peer's limit of headers per response, as far as it is known.
    private var capacity: Int

    /// - Parameters:
    ///   - genesis: the genesis block, which all connected peers share.
    ///   - top: the highest number that both chains may have.
    init(genesis: BlockID, top: UInt64, limits: DownloadLimits) {
        self.limits = limits
        low = genesis
        capacity = limits.headersPerRequest
        let (above, overflow) = top.addingReportingOverflow(1)
        high = overflow ? .max : above
        let start = top >= limits.overlap ? top - limits.overlap + 1 : 0
        probe = Probe(start: max(start, genesis.number &+ 1), step: 1, limit: limits.headersPerRequest)
    }

    /// Whether headers are a valid response to the probe: not too many, with the right numbers, and linked where they
    /// are adjacent.
    func accepts(_ headers: [Header], hashes: [Hash32]) -> Bool {
        guard headers.count <= probe.limit else { return false }
        var number = probe.start
        for (index, header) in headers.enumerated() {
            guard header.number == number else { return false }
            if index > 0, probe.step == 1, header.parentHash != hashes[index - 1] { return false }
            number = number.addingReportingOverflow(probe.step).partialValue
        }
        if let first = headers.first, probe.start == low.number + 1, first.parentHash != low.hash { return false }
        return true
    }

    /// Narrows the search with a valid response.
    ///
    /// - Parameter known: the index of the last header that the local store has; nil for none.
    mutating func narrow(_ headers: [Header], hashes: [Hash32], known: Int?) -> Step {
        let next = known.map { $0 + 1 } ?? 0
        if let known { low = BlockID(number: headers[known].number, hash: hashes[known]) }
        // A response may end at the peer's size limit, so only an empty one shows where its chain ends.
        let endsEarly = known != nil && next == headers.count && low.number + 1 < high
        if probe.step == 1, !endsEarly, known != nil || probe.start == low.number + 1 {
            return .found(low, followers: Array(headers[next...]))
        }
        if next < headers.count { high = headers[next].number }
        if headers.isEmpty {
            high = min(high, probe.start)
        } else if headers.count < probe.limit, next == headers.count {
            capacity = min(capacity, headers.count)
        }
        return ask()
    }

    private mutating func ask() -> Step {
        let between = high > low.number ? high - low.number - 1 : 0
        guard between > 0 else { return .found(low, followers: []) }
        if between <= UInt64(capacity) {
            probe = Probe(start: low.number + 1, step: 1, limit: limits.headersPerRequest)
        } else {
            let maxPoints = min(limits.searchPoints, UInt64(capacity))
            let step = between / (maxPoints + 1) + 1
            let points = min(maxPoints, between / step)
            probe = Probe(start: low.number + step, step: step, limit: Int(clamping: points))
        }
        return .ask(probe)
    }
}
