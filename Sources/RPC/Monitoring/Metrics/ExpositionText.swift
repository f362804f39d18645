import StarlingEthNode
import StarlingSansIO

/// Metrics in Prometheus' text format, version 0.0.4 (prometheus.io/docs/instrumenting/exposition_formats).
struct ExpositionText: Sendable {
    static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    private(set) var families: [MetricFamily] = []
    private var names: Set<String> = []

    /// Appends a metric with all its samples, which the format requires to be contiguous.
    ///
    /// A metric without samples is omitted. So is a second one with the same name, which a capability could define.
    mutating func add(_ kind: MetricFamily.Kind, _ name: String, _ help: String, _ samples: [MetricFamily.Sample]) {
        guard !samples.isEmpty, names.insert(name).inserted else { return }
        families.append(MetricFamily(kind: kind, name: name, help: help, samples: samples))
    }

    /// Appends a metric with a histogram for each set of labels.
    mutating func add(
        histograms name: String, _ help: String,
        _ histograms: [(labels: [(name: String, value: String)], delays: DelayHistogram)]
    ) {
        var samples: [MetricFamily.Sample] = []
        for (labels, delays) in histograms {
            var cumulated: UInt64 = 0
            for (bound, count) in zip(delays.bounds, delays.counts) {
                cumulated += count
                samples.append(.init(cumulated, labels + [("le", "\(bound.inSeconds)")], suffix: "_bucket"))
            }
            samples.append(.init(delays.count, labels + [("le", "+Inf")], suffix: "_bucket"))
            samples.append(.init(delays.sum.inSeconds, labels, suffix: "_sum"))
            samples.append(.init(delays.count, labels, suffix: "_count"))
        }
        add(.histogram, name, help, samples)
    }

    var text: String {
        var text = ""
        for family in families {
            text += "# HELP \(family.name) \(Self.escape(family.help))\n# TYPE \(family.name) \(family.kind.rawValue)\n"
            for sample in family.samples {
                let labels = sample.labels.map { "\($0.name)=\"\(Self.escape($0.value, quotes: true))\"" }
                text +=
                    family.name + sample.suffix + (labels.isEmpty ? "" : "{\(labels.joined(separator: ","))}")
                    + " \(sample.value)\n"
            }
        }
        return text
    }

    /// Escapes backslashes and line feeds, and in values of labels quotation marks too.
    private static func escape(_ text: String, quotes: Bool = false) -> String {
        var escaped = ""
        for character in text.unicodeScalars {
            switch character {
            case "\\": escaped += "\\\\"
            case "\n": escaped += "\\n"
            case "\"" where quotes: escaped += "\\\""
            default: escaped.unicodeScalars.append(character)
            }
        }
        return escaped
    }
}
