/// The result of one step of a `PeerSample`.
package struct SampleFinding: Hashable, Sendable, Encodable {
    /// The steps, in order.
    package enum Step: String, Sendable, Encodable {
        case connection, handshake, forkId, headers, bodies, receipts, snap
    }

    package enum Outcome: String, Sendable, Encodable {
        case passed
        /// The connection failed, ended or timed out during the step.
        case unanswered
        /// The peer has no free slot.
        case full
        /// The peer has another network ID or genesis block, or doesn't support `eth`.
        case otherNetwork
        /// The peer has the same genesis block, and an incompatible fork ID.
        case wrongFork
        /// The peer doesn't have or doesn't serve the data.
        case absent
        /// The blocks have no transactions, so their bodies and receipts would prove nothing.
        case emptyBlocks
        /// The response can't be decoded, or contradicts the headers.
        case invalid
    }

    package static let noEth: Self = .init(.handshake, .otherNetwork, "the peer offers no supported version of eth")

    package let step: Step
    package let outcome: Outcome
    /// The numbers or the reason, as a phrase.
    package let detail: String

    package init(_ step: Step, _ outcome: Outcome, _ detail: String) {
        self.step = step
        self.outcome = outcome
        self.detail = detail
    }
}
