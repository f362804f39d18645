package import SansIO

extension PeerConnection {
    /// The properties that a driver checks after each call.
    package struct Status: Sendable {
        package let ending: Ending
        package let hasEvents: Bool
        package let hasBytes: Bool
        package let wantsRead: Bool
        package let isCongested: Bool
        package let deadline: Instant?
    }

    /// The getter is mutating so that it works in place. Any other getter copies an optional connection, with its cipher state.
    package var status: Status {
        mutating get {
            Status(
                ending: ending, hasEvents: hasEvents, hasBytes: hasBytes, wantsRead: wantsRead,
                isCongested: isCongested, deadline: deadline)
        }
    }
}
