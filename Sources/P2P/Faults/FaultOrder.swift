import StarlingSansIO

/// A request for a fault, from the command line, the dashboard or a disruptoor file. All values are strings with units.
package struct FaultOrder: Codable, Hashable, Sendable {
    /// The names of the effects that a user can request, and two shorthands: `kill` is a synonym for `crash`, and `restart` is a
    /// `crash` that ends immediately.
    package enum Kind: String, Codable, CaseIterable, Sendable {
        case partition, isolate, link, crash, kill, restart, wipe, pause, skew, disk
    }

    package var kind: Kind
    /// The groups of nodes, each in the syntax of `Roster.select`.
    package var nodes: [String]
    /// The name of the fault; nil lets the cluster choose one.
    package var name: String?
    package var delay: String?
    package var jitter: String?
    package var loss: String?
    package var bandwidth: String?
    /// The clock offset for `skew`, such as `30s` or `-2m`.
    package var by: String?
    package var isOneWay: Bool?
    /// The duration of the fault; nil if it lasts until it is cleared.
    package var lasts: String?

    package init(_ kind: Kind, nodes: [String], name: String? = nil) {
        (self.kind, self.nodes, self.name) = (kind, nodes, name)
    }

    /// Validates the request, and returns the fault with its duration in seconds, which is nil if it has no end.
    package func resolved(_ roster: Roster) throws(Misstatement) -> (disruption: Disruption, lasts: Double?) {
        let given: [(String, Bool, [Kind])] = [
            ("delay", delay != nil, [.link]), ("jitter", jitter != nil, [.link]), ("loss", loss != nil, [.link]),
            ("bandwidth", bandwidth != nil, [.link]), ("by", by != nil, [.skew]),
            ("one-way", isOneWay == true, [.partition, .isolate, .link]),
        ]
        for (option, isGiven, kinds) in given where isGiven && !kinds.contains(kind) {
            throw Misstatement(
                "'\(option)' applies to \(kinds.map(\.rawValue).joined(separator: ", ")), not to \(kind)")
        }
        let effect = try effect()
        let disruption = Disruption(
            name ?? "", effect, try roster.groups(nodes, for: effect), isOneWay: isOneWay ?? false)
        return (disruption, try Self.seconds(lasts, "for", 0...86_400) ?? (kind == .restart ? 0 : nil))
    }

    private func effect() throws(Misstatement) -> Disruption.Effect {
        switch kind {
        case .partition: return .partition
        case .isolate: return .isolate
        case .link:
            return .link(
                LinkFault(
                    delay: try Self.seconds(delay, "delay", LinkFault.delays) ?? 0,
                    jitter: try Self.seconds(jitter, "jitter", LinkFault.delays) ?? 0,
                    loss: try loss.map(Self.share) ?? 0, bandwidth: try bandwidth.map(Self.bytesPerSecond)))
        case .crash, .kill, .restart: return .crash
        case .wipe: return .wipe
        case .pause: return .pause
        case .skew:
            guard let seconds = try Self.seconds(by, "by", NodeFault.skews) else {
                throw Misstatement("skew needs 'by', such as 30s or -2m")
            }
            return .skew(seconds)
        case .disk: return .disk(room: 0)
        }
    }

    private static func seconds(
        _ text: String?, _ option: String, _ range: ClosedRange<Double>
    ) throws(Misstatement) -> Double? {
        guard let text else { return nil }
        let sign = text.hasPrefix("-") ? -1.0 : 1
        guard let size = Duration(goText: String(text.dropFirst(sign < 0 ? 1 : 0)))?.inSeconds,
            range.contains(sign * size)
        else {
            throw Misstatement(
                "\(option) '\(text)': expected a duration up to \(Int(range.upperBound))s, such as 200ms or 20s")
        }
        return sign * size
    }

    private static func share(_ text: String) throws(Misstatement) -> Double {
        guard text.hasSuffix("%"), let percent = Double(text.dropLast()), (0...100).contains(percent) else {
            throw Misstatement("loss '\(text)': write 0% to 100%")
        }
        return percent / 100
    }

    /// Parses a bandwidth. It accepts the units of `--max-upload` and those of tc(8), where `bps` means bytes per
    /// second.
    private static func bytesPerSecond(_ text: String) throws(Misstatement) -> Double {
        let digits = text.prefix { $0.isNumber || $0 == "." }
        let unit = text.dropFirst(digits.count).lowercased()
        let prefixes = [("", 1), ("k", 1e3), ("m", 1e6), ("g", 1e9), ("ki", 0x1p10), ("mi", 0x1p20), ("gi", 0x1p30)]
        for (prefix, scale) in prefixes {
            for (name, bytes) in [("bit", 0.125), ("bps", 1), ("b/s", 1)] where unit == prefix + name {
                let rate = (Double(digits) ?? 0) * scale * bytes
                if LinkFault.bandwidths.contains(rate) { return rate }
            }
        }
        throw Misstatement("bandwidth '\(text)': expected a rate of at least 100B/s, such as 1mbit or 500KB/s")
    }
}
