import Foundation

/// When faults were active and nodes were down during the last hour, for the marks on the dashboard's charts.
struct FaultHistory {
    /// Times are seconds since the Unix epoch.
    struct Span: Encodable, Equatable {
        let text: String
        let start: Double
        /// Nil while it lasts.
        var end: Double?
    }

    /// The oldest first.
    private(set) var spans: [Span] = []

    /// The longest time span of a chart, in seconds.
    private static let maxAge: Double = 3600
    static let maxEnded: Int = 200

    /// - Parameter active: the descriptions of all current faults.
    mutating func observe(_ active: [String], at now: Date) {
        let time = now.timeIntervalSince1970
        var new = Set(active)
        for index in spans.indices where spans[index].end == nil && new.remove(spans[index].text) == nil {
            spans[index].end = time
        }
        for text in active where new.remove(text) != nil { spans.append(Span(text: text, start: time)) }
        let ends = spans.compactMap(\.end).sorted()
        let cutoff = max(time - Self.maxAge, ends.dropLast(Self.maxEnded).last ?? -.infinity)
        spans.removeAll { $0.end ?? .infinity <= cutoff }
    }
}
