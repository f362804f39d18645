package import StarlingNodeRecord
package import StarlingPrimitives

/// The result of a `NodeSurvey`'s visit to one node.
package struct NodeVisit: Hashable, Sendable {
    /// The node, at the endpoint that responded, or else the pinged one; with its record, if it has sent it.
    package internal(set) var contact: NodeContact
    /// The time from the latest ping to the first pong; nil if the node didn't respond.
    package internal(set) var latency: Duration?
    /// Our endpoint as the node sees it, if it has said so.
    package internal(set) var observed: Endpoint?
    /// The sequence number of its record, if it has said so.
    package internal(set) var recordSeq: UInt64?

    /// The node's record, if it has sent it.
    package var record: NodeRecord? { contact.record }
}
