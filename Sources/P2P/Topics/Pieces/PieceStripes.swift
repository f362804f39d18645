/// Divides the piece indices among peers, so that each latency class pushes every piece once.
///
/// A peer's *stripes* are the indices of the pieces that it pushes to this node without a request. A *latency class* is
/// a group of peers with similar round-trip times, which are probably in the same region. Whichever region a payload
/// starts in, this node's peers there push one complete copy between them, and each uploads only its share.
enum PieceStripes {
    /// Bounds the number of pushed copies.
    private static let maxClasses: Int = 6
    /// A class whose round-trip times differ by no more than this isn't split.
    private static let jitter: Duration = .milliseconds(18)

    /// Clusters peers by repeatedly splitting the widest class at its largest gap between round-trip times.
    ///
    /// - Parameter roundTrips: in ascending order.
    /// - Returns: the positions of each class's peers, nearest class first.
    static func classes(roundTrips: [Duration]) -> [Range<Int>] {
        guard !roundTrips.isEmpty else { return [] }
        func span(_ peers: Range<Int>) -> Duration { roundTrips[peers.upperBound - 1] - roundTrips[peers.lowerBound] }
        func gap(before peer: Int) -> Duration { roundTrips[peer] - roundTrips[peer - 1] }
        var classes: [Range<Int>] = [roundTrips.indices]
        while classes.count < maxClasses,
            let widest = classes.indices.max(by: { span(classes[$0]) < span(classes[$1]) })
        {
            let peers: Range<Int> = classes[widest]
            guard span(peers) > jitter, let split = peers.dropFirst().max(by: { gap(before: $0) < gap(before: $1) })
            else { break }
            classes.replaceSubrange(widest...widest, with: [peers.lowerBound..<split, split..<peers.upperBound])
        }
        return classes
    }

    /// Returns the stripes of each peer.
    static func assign(roundTrips: [Duration]) -> [PieceSet] {
        classes(roundTrips: roundTrips).flatMap { (peers: Range<Int>) -> [PieceSet] in
            (0..<peers.count).map { (first: Int) -> PieceSet in
                PieceSet(stride(from: first, to: PieceSet.capacity, by: peers.count))
            }
        }
    }
}
