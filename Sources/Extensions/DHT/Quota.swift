import StarlingPrimitives

/// Shares the capacity of a store among source addresses.
///
/// A source may use a quarter of the free capacity. So the few nodes of a small network get a large share each, and a
/// few addresses can't exhaust the store (Choudhury and Hahne's dynamic thresholds).
struct Quota: Sendable {
    /// The share of a source when the store is almost full.
    private static let minimum: Int = 16

    let capacity: Int
    private(set) var total: Int = 0
    private var counts: [Endpoint: Int] = [:]

    init(capacity: Int) { self.capacity = capacity }

    subscript(source: Endpoint) -> Int { counts[source] ?? 0 }

    func allows(_ source: Endpoint) -> Bool { self[source] < max(Self.minimum, (capacity - total) / 4) }

    mutating func charge(_ change: Int, to source: Endpoint) {
        let count: Int = self[source] + change
        counts[source] = count == 0 ? nil : count
        total += change
    }
}
