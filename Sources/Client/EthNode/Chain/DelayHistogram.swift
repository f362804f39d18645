/// A histogram of delays.
package struct DelayHistogram: Hashable, Sendable {
    /// The default upper bounds of the buckets.
    package static let bounds: [Duration] = [
        .milliseconds(50), .milliseconds(100), .milliseconds(250), .milliseconds(500), .seconds(1), .milliseconds(2500),
        .seconds(5), .seconds(10), .seconds(30),
    ]

    /// The upper bounds of the buckets, in ascending order.
    package let bounds: [Duration]
    /// The number of delays in each bucket: above the previous bound, and up to its own. The counts aren't cumulative.
    package private(set) var counts: [UInt64]
    /// The number of all delays, including those above the last bound.
    package private(set) var count: UInt64 = 0
    /// The sum of all delays.
    package private(set) var sum = Duration.zero

    package init() { self.init(bounds: Self.bounds) }

    package init(bounds: [Duration]) {
        self.bounds = bounds
        counts = [UInt64](repeating: 0, count: bounds.count)
    }

    /// Adds a delay. A negative one, caused by clock skew, counts as zero.
    package mutating func note(_ delay: Duration) {
        let delay = max(.zero, delay)
        count += 1
        sum += delay
        if let index = bounds.firstIndex(where: { delay <= $0 }) { counts[index] += 1 }
    }
}
