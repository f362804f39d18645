/// Measured values, sorted, with their quantiles.
package struct Distribution: Hashable, Sendable {
    /// The values in ascending order.
    package let values: [Double]

    package init(_ values: [Double]) { self.values = values.sorted() }

    /// The quantile for a share from 0 to 1, by nearest rank; nil without values.
    package func quantile(_ share: Double) -> Double? {
        guard !values.isEmpty else { return nil }
        let rank = Int((share * Double(values.count)).rounded(.up))
        return values[min(max(rank, 1), values.count) - 1]
    }
}
