/// A custom metric of a capability, exposed at `GET /metrics` and to applications that monitor the node.
///
///     var namedMetrics: [NamedMetric] { [.gauge("toy_height", "The height that is being decided.", Double(height))] }
public struct NamedMetric: Hashable, Sendable {
    /// The single-valued Prometheus metric types.
    public enum Kind: String, Hashable, Sendable {
        /// A value that only increases while the node runs.
        case counter
        /// A value that can increase and decrease.
        case gauge
    }

    /// The metric type.
    public let kind: Kind
    /// Letters, digits, `_` and `:`, as Prometheus allows them.
    public let name: String
    /// The help text, one sentence.
    public let help: String
    /// The current value.
    public let value: Double

    private init(_ kind: Kind, _ name: String, _ help: String, _ value: Double) {
        let allowed = name.unicodeScalars.map { scalar in
            let isAllowed = scalar.isASCII && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar))
            return isAllowed || scalar == ":" ? String(scalar) : "_"
        }
        let startsWithDigit = name.unicodeScalars.first.map { ("0"..."9").contains($0) } ?? true
        self.kind = kind
        self.name = (startsWithDigit ? "_" : "") + allowed.joined()
        self.help = help
        self.value = value
    }

    /// Creates a counter: the number of occurrences since the node started.
    ///
    /// - Parameter name: begins with the name of the capability and ends in `_total`, by Prometheus' convention.
    ///   Characters that a name can't have become `_`.
    public static func counter(_ name: String, _ help: String, _ value: UInt64) -> NamedMetric {
        NamedMetric(.counter, name, help, Double(value))
    }

    /// Creates a gauge: a value that can increase and decrease.
    ///
    /// - Parameter name: begins with the name of the capability and ends with the unit, by Prometheus' convention.
    ///   Characters that a name can't have become `_`.
    public static func gauge(_ name: String, _ help: String, _ value: Double) -> NamedMetric {
        NamedMetric(.gauge, name, help, value)
    }
}
