package import StarlingPrimitives

/// A host's request to `st.piece/1`. The host emits it as an event, which the kernel intercepts.
package enum PieceRequest: Sendable {
    /// Subscribes to a channel, or replaces its trusted publishers.
    case subscribe(PieceChannel, publishers: Set<Address>)
    case publish(PieceManifest, payload: [UInt8])
}
