/// A connection that receives notifications.
package struct Subscriber: Sendable {
    /// The connection's ID.
    package let id: UInt64
    /// Sends notifications to the connection. It can be called on any thread, and doesn't block.
    package let deliver: @Sendable (Notices) -> Void
    /// Closes the connection, after the notifications that were delivered before.
    package let end: @Sendable (StreamEnd) -> Void
}

/// The source of the notifications that persistent connections subscribe to.
package protocol SubscriptionSource: Sendable {
    /// Starts the subscriptions whose IDs the client has received.
    func begin(_ ids: [String], _ subscriber: Subscriber)

    /// Ends all subscriptions of a connection.
    func leave(_ member: UInt64)
}
