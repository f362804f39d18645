@testable import StarlingPeerBook

extension PeerBook {
    /// Whether the chain is stalled although peers announce blocks.
    var isHeldUp: Bool { rotation.isHeldUp }
}
