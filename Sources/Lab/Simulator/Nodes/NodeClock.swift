public import StarlingSansIO
import StarlingVirtualNetwork

/// The clock of a node, which may have an offset and a drift.
public struct NodeClock: Sendable {
    /// The simulation time from which the drift accumulates.
    private var anchor: Instant
    /// The offset at the anchor.
    private var offset: Duration = .zero
    /// The drift, in parts per million.
    private var partsPerMillion: Int64 = 0

    init(_ anchor: Instant) { self.anchor = anchor }

    /// The time on this clock at a moment of the simulation.
    public func local(_ moment: Instant) -> Instant {
        if partsPerMillion == 0 { return moment + offset }
        let microseconds = (moment - anchor).nanoseconds / 1000
        let drift = microseconds.multipliedReportingOverflow(by: partsPerMillion).partialValue / 1000
        return moment + offset + .nanoseconds(drift)
    }

    /// The first moment of the simulation at which this clock shows at least `local`.
    public func moment(_ local: Instant) -> Instant {
        let guess = local - offset
        guard partsPerMillion != 0, local < .distantFuture else { return guess }
        let span = (guess - anchor).nanoseconds / 1000
        let (scaled, overflow) = span.multipliedReportingOverflow(by: 1_000_000)
        guard !overflow else { return guess }
        var moment = anchor + .nanoseconds(scaled / (1_000_000 + partsPerMillion) * 1000)
        // Corrects the rounding.
        while self.local(moment) < local { moment = moment + .nanoseconds(1000) }
        return moment
    }

    /// Changes the drift from now on. The clock doesn't jump.
    mutating func setDrift(_ partsPerMillion: Int64, now: Instant) {
        offset = local(now) - now
        anchor = now
        self.partsPerMillion = partsPerMillion
    }

    /// Sets the offset. While the node is running, the offset may only grow, because its time must never run backwards.
    mutating func setOffset(_ offset: Duration, now: Instant) {
        self.offset = offset
        anchor = now
    }
}
