package import StarlingSansIO

extension PeerConnection {
    /// The properties that a driver checks after each call.
    package struct Status: Sendable {
        package let ending: Ending
        package let hasEvents: Bool
        package let hasBytes: Bool
        package let wantsRead: Bool
        package let deadline: Instant?
    }

    /// A snapshot of these properties. A non-mutating getter would copy an optional connection, with its cipher state.
    package var status: Status {
        mutating get {
            Status(
                ending: ending, hasEvents: hasEvents, hasBytes: hasBytes, wantsRead: wantsRead, deadline: deadline)
        }
    }
}
