import StarlingPrimitives

/// Derives a discovery protocol's timeouts from the round trips to the subnets that responded most recently.
///
/// It uses their median, so a minority of slow or hostile subnets can't slow lookups down. Responses that arrive after
/// their timeout count too; otherwise a node on a slow link would never get a measurement.
struct ResponseTimes: Sendable {
    private static let maxRoundTrip: Duration = .seconds(4)
    private static let maxSamples: Int = 15
    /// Round trips below this change no timeout.
    private static let negligible: Duration = .milliseconds(300)

    /// `NodeConfiguration.timeoutScale`.
    var scale: Int = 1
    /// The latest round trip for each subnet, or for each address on a local network; the oldest first.
    private var samples: [(source: IPAddress, roundTrip: Duration)] = []
    private var median: Duration = .zero

    /// How long after a request its response still counts as a measurement, or as proof of an endpoint.
    var window: Duration { Self.maxRoundTrip * scale }

    /// Returns the scaled `base` timeout, or 1.5 times the median round trip if that is longer.
    func timeout(_ base: Duration) -> Duration { max(base * scale, median * 3 / 2) }

    /// Adds a measurement, unless it is outside `window`.
    mutating func add(_ roundTrip: Duration, of ip: IPAddress) {
        guard roundTrip <= window else { return }
        let source: IPAddress = ip.isLAN ? ip : Subnet(ip).first
        if let index = samples.firstIndex(where: { $0.source == source })
            ?? (samples.count == Self.maxSamples ? 0 : nil)
        {
            samples.remove(at: index)
        }
        samples.append((source, roundTrip))
        let isSlow: Bool = samples.count { $0.roundTrip > Self.negligible } > samples.count / 2
        median = isSlow ? samples.map(\.roundTrip).sorted()[(samples.count - 1) / 2] : .zero
    }
}
