/// A report for the operator. Its text may contain names from an untrusted manifest.
package enum HistoryEvent: Hashable, Sendable {
    package typealias Handler = @Sendable (HistoryEvent) -> Void

    case info(String)
    case warning(String)
    /// The current activity, or what is being waited for. It is sent several times a second.
    case progress(done: UInt64, total: UInt64, String)
}

extension Range<UInt64> {
    /// Such as `blocks 0 to 8191`.
    package var blockText: String { "blocks \(lowerBound) to \(upperBound - 1)" }

    /// The smallest range that contains both.
    func spanning(_ other: Self?) -> Self {
        other.map { Swift.min(lowerBound, $0.lowerBound)..<Swift.max(upperBound, $0.upperBound) } ?? self
    }
}
