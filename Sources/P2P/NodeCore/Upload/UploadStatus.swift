package import StarlingDevP2P
package import StarlingSansIO

/// A node's upload statistics since it started, including the effects of its upload limits.
package struct UploadStatus: Sendable, Hashable {
    /// The upload of one class.
    package struct Use: Sendable, Hashable {
        /// The bytes on the wire.
        package var bytes: UInt64 = 0
        /// The number of messages of capabilities. Messages of the base protocol and datagrams count only as bytes.
        package var messages: UInt64 = 0

        /// Creates a value with all counters at zero.
        package init() {}
    }

    /// The number of times that the limits had an effect.
    package struct HeldBack: Sendable, Hashable {
        /// Relayed messages that had to wait.
        package var relayDelayed: UInt64 = 0
        /// Relayed messages that were dropped, because too many were waiting or because a later message made them
        /// obsolete.
        package var relayDropped: UInt64 = 0
        /// Blocks that were announced to peers instead of being sent to them.
        package var blocksAnnouncedOnly: UInt64 = 0
        /// Requests that had to wait.
        package var requestsDelayed: UInt64 = 0
        /// Responses that had to be shorter.
        package var answersLimited: UInt64 = 0
        /// Responses that were empty, because the request had waited too long or too many were waiting.
        package var answersEmptied: UInt64 = 0

        /// Creates a value with all counters at zero.
        package init() {}
    }

    /// The upload limits of the node.
    package let limits: [UploadLimit]
    /// The upload counters of each traffic class, in the order of `UploadClass.allCases`.
    package internal(set) var used: [Use]
    /// `Congestion.latestArrivals`.
    package internal(set) var latestArrivals: [ConnectionID: Instant] = [:]
    /// The effects of the limits.
    package internal(set) var heldBack = HeldBack()
    /// The number of relayed messages that wait now.
    package internal(set) var waitingMessages = 0
    /// The size of the relayed messages that wait now, in bytes.
    package internal(set) var waitingBytes = 0
    /// The number of requests that wait now.
    package internal(set) var waitingRequests = 0

    /// Creates the status of a node that has sent nothing yet.
    package init(limits: [UploadLimit]) {
        self.limits = limits
        used = UploadClass.allCases.map { _ in Use() }
    }

    /// The upload of one class.
    package func used(_ kind: UploadClass) -> Use {
        UploadClass.allCases.firstIndex(of: kind).map { used[$0] } ?? Use()
    }
}
