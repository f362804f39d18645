package import StarlingDevP2P
import StarlingTopics

/// Announces blocks and transactions, and never delivers any. It claims all pieces of each manifest at once, so
/// that its peers request them from it first.
package struct Withholding: Behaviour {
    /// Every announcement is smaller than this, and everything with a block header is larger.
    private static let largestAnnouncement = 400

    package init() {}

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if let pieces = outgoing.pieces {
            guard case .manifest(let manifest) = pieces else { return outgoing.isContent ? [] : [outgoing.message] }
            let claim = PiecesMessage.have(manifest.id, PieceSet(first: manifest.layout.count))
            return [outgoing.message, outgoing.replaced(by: claim)]
        }
        let isContent = outgoing.ethID?.isContent ?? (outgoing.message.byteCount > Self.largestAnnouncement)
        return isContent ? [] : [outgoing.message]
    }
}
