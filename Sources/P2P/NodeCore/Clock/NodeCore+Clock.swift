import StarlingDevP2P
import StarlingDiscovery
import StarlingPrimitives
import StarlingSansIO

// The wall-clock time. Timers use the node's own monotonic time instead.
extension NodeCore {
    /// Called when the system clock was set: by the operator, by NTP, or after the machine has slept.
    mutating func clockSet(_ offset: Duration) {
        let change = offset - time.wall.offset
        guard change != .zero else { return }
        time.wall.offset = offset
        discovery.wall = time.wall
        // NTP constantly adjusts a clock by less than a millisecond per second.
        guard change >= .seconds(1) || change <= .seconds(-1) else { return }
        emit(.clockSet(by: change))
        time.skew.clear()
        callAll(.clockSet)
    }

    /// Records a clock difference that a host has derived from a peer's message.
    mutating func recordClockDifference(_ difference: Duration, of id: ConnectionID) {
        guard let connection = connections[id] else { return }
        time.skew.record(difference, from: connection.endpoint.ip, by: .peer, now: now)
        if let warning = time.takeWarning() { emit(warning) }
    }
}
