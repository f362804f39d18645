/// A metric with all its samples, in Prometheus' terms.
package struct MetricFamily: Sendable {
    package enum Kind: String, Sendable {
        /// Only grows; its name ends in `_total`.
        case counter
        case gauge
        /// Has samples with the suffixes `_bucket`, `_sum` and `_count`.
        case histogram
    }

    package struct Sample: Sendable {
        package let labels: [(name: String, value: String)]
        /// The number as text, so that large integers stay exact.
        package let value: String
        /// The suffix of the metric's name, such as `_bucket`.
        package let suffix: String

        init(_ value: some BinaryInteger, _ labels: [(name: String, value: String)] = [], suffix: String = "") {
            (self.value, self.labels, self.suffix) = (String(value), labels, suffix)
        }

        init(_ value: Double, _ labels: [(name: String, value: String)] = [], suffix: String = "") {
            (self.value, self.labels, self.suffix) = ("\(value)", labels, suffix)
        }
    }

    package let kind: Kind
    package let name: String
    /// The description for the `# HELP` line.
    package let help: String
    package let samples: [Sample]
}
