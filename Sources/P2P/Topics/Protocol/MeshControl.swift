package import StarlingDevP2P

/// The control messages of a mesh. The capability encodes them, and omits the topic if it has only one.
package protocol MeshControl: VersionedMessage {
    /// The sender has added the receiver to its mesh of a topic.
    static func graft(of topic: Int) -> Self
    /// The sender has removed the receiver from its mesh, or refused its graft.
    static func prune(of topic: Int, _ prune: MeshPrune) -> Self
    /// Requests announced messages.
    static func want(_ ids: [TopicMessageID]) -> Self
    /// The sender already has these messages.
    static func dontWant(_ ids: [TopicMessageID]) -> Self
}

extension Array {
    /// Splits the array into parts of at most `count` elements, in order.
    package func parts(of count: Int) -> [[Element]] {
        stride(from: 0, to: self.count, by: Swift.max(1, count)).map { Array(self[$0...].prefix(count)) }
    }
}
