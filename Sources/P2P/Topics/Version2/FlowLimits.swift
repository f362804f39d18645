/// The limits that both sides of a `topics/2` session must know (docs/specs/topics-2.md). None depends on time.
package enum FlowLimits {
    package static let maxMessageBytes: Int = 1 << 20
    /// The maximum number of IDs in one wire message.
    static let maxItems: Int = 1_024
    /// The credit that an announcement or a loss report takes.
    static let itemCost: Int = 32

    /// The credit of a connection, in bytes. Even with one more message of the maximum size, it is below
    /// `ConnectionLimits.pausingOutputBytes`, at which a connection stops reading.
    static let credit: Int = 512 << 10
    /// The amount of used credit at which the receiver returns it without waiting for more.
    static let creditBatch: Int = 8 << 10

    // For each topic of a connection:

    /// The maximum cost of the announced messages that the receiver hasn't acknowledged.
    static let maxAnnounced: Int = 4 << 20
    /// The maximum cost of the requested messages that haven't been sent.
    static let maxRequested: Int = 512 << 10
    /// The maximum number of loss reports that the receiver hasn't acknowledged.
    static let maxReports: Int = 4_096

    /// Returns the *cost* of a message: its size for flow control and memory limits, with an overhead so that small
    /// messages aren't free.
    static func cost(_ bytes: Int) -> Int { bytes + 512 }
}
